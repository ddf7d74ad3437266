# Accounting as its users see it, from the first refusal to the audit of the ledger.
sherd_find_one(accounting_story cluster/accounting_story.sh)
sherd_add_command(cluster.accounting_story PLAIN WAITS SECONDS 20 COMMAND ${accounting_story} short)
sherd_add_command(cluster.accounting_story.full LONG SECONDS 60 TIMEOUT 400
  COMMAND ${accounting_story} full)
sherd_add_command(cluster.accounting_books LONG BUSY SECONDS 90 TIMEOUT 600
  COMMAND ${accounting_story} books)
if(NOT SHERD_SANITIZE)
  sherd_add_command(cluster.accounting_bench LONG SERIAL LABELS release
    COMMAND bench/accounting.py --quick --runs 1 ${PROJECT_BINARY_DIR})
endif()
