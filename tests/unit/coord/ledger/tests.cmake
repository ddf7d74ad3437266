# The ledger: prices, the books and the chain of blocks.
sherd_add_support(sherd_ledger_sample unit/coord/ledger/sample.c LINKS sherd_coord PkgConfig::SODIUM)
sherd_add_test(unit books LINKS sherd_ledger_sample sherd_coord)
sherd_add_test(unit chain LINKS sherd_ledger_sample sherd_coord)

add_executable(ledger_sample unit/coord/ledger/write_sample.c)
target_include_directories(ledger_sample PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(ledger_sample PRIVATE sherd_flags sherd_ledger_sample sherd_coord)
