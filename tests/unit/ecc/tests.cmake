sherd_add_test(unit ecc SOURCES support/gf_reference.c LINKS sherd_ecc)
