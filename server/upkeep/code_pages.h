/* code_pages.h - gives back the pages of code that only the start of the process needed. */
#ifndef SHERD_SERVER_UPKEEP_CODE_PAGES_H
#define SHERD_SERVER_UPKEEP_CODE_PAGES_H

/* Linking and initializing the libraries for TLS and HTTP makes megabytes of them resident, which
 * count against `max_memory` although most servers never run that code again. This unmaps the
 * read-only pages of all libraries. Those that are still in use come back from the page cache. */
void sherd_code_pages_release(void);

#endif
