/* page.h - a page with pictures, from what commands of sherd-bench printed as JSON. */
#ifndef SHERD_BENCH_REPORT_PAGE_H
#define SHERD_BENCH_REPORT_PAGE_H

/* 0, or an exit code after a report: there is no gnuplot. */
int bench_page_check(void);

/* Reads all lines of *.json in the folder, and the *.csv of runs; writes report.md there, and the
 * pictures it shows, with gnuplot. 0, or an exit code after a report. */
int bench_page_write(const char *folder);

#endif
