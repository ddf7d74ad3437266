# What the command line and the benchmark read, and what their exit codes promise.
add_library(uncertain MODULE support/uncertain.c) # preloaded, so without a sanitizer of its own
target_compile_definitions(uncertain PRIVATE _GNU_SOURCE)
target_include_directories(uncertain PRIVATE $<TARGET_PROPERTY:sherd,INTERFACE_INCLUDE_DIRECTORIES>)
target_link_libraries(uncertain PRIVATE ${CMAKE_DL_LIBS})
sherd_add_script(cluster once)
sherd_add_script(cluster input)
sherd_add_script(cluster defaults)
