sherd_add_test(unit histogram SOURCES ${PROJECT_SOURCE_DIR}/bench/report/histogram.c)
sherd_add_test(unit workload
  SOURCES ${PROJECT_SOURCE_DIR}/bench/load/choose.c ${PROJECT_SOURCE_DIR}/bench/values.c
    ${PROJECT_SOURCE_DIR}/bench/load/workload.c ${PROJECT_SOURCE_DIR}/bench/load/zipf.c
  LINKS sherd_ecc m)
sherd_add_test(unit loopback SOURCES ${PROJECT_SOURCE_DIR}/bench/loopback.c)
