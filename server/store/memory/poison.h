/* poison.h - to the address sanitizer, memory that waits for reuse is freed memory. */
#ifndef SHERD_SERVER_STORE_MEMORY_POISON_H
#define SHERD_SERVER_STORE_MEMORY_POISON_H

#if __has_include(<sanitizer/asan_interface.h>)
#include <sanitizer/asan_interface.h>
#if __has_attribute(access) /* Without this, gcc warns that it reads uninitialized memory. */
[[gnu::access(none, 1)]] void __asan_poison_memory_region(void const volatile *at, size_t size);
#endif
#else
#define ASAN_POISON_MEMORY_REGION(at, size)   ((void)(at), (void)(size))
#define ASAN_UNPOISON_MEMORY_REGION(at, size) ((void)(at), (void)(size))
#endif

#endif
