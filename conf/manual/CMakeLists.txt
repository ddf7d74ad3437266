# The manual, which help texts and messages refer to.
set(root ${PROJECT_SOURCE_DIR})
install(FILES ${root}/README.md ${root}/CHANGELOG.md ${root}/SECURITY.md ${root}/LICENSE
  DESTINATION ${CMAKE_INSTALL_DOCDIR} COMPONENT cli)
install(DIRECTORY ${root}/docs DESTINATION ${CMAKE_INSTALL_DOCDIR} COMPONENT cli)
install(FILES ../sherd.conf ../local-6.conf DESTINATION ${CMAKE_INSTALL_DOCDIR}/conf COMPONENT cli)

# Man pages and completions, made from the programs' own tables (README.md).
find_program(SCDOC scdoc REQUIRED)
file(GLOB generator CONFIGURE_DEPENDS *.awk *.cmake *.sh template.*)
add_custom_target(sherd_manual ALL)
set(zsh_folder site-functions)
if(SHERD_PACKAGES OR CMAKE_INSTALL_PREFIX STREQUAL /usr) # Debian's zsh reads only this one in /usr.
  set(zsh_folder vendor-completions)
endif()

# sherd_add_page(NAME SECTION COMPONENT [TARGET]): with a program's target, also its completions.
function(sherd_add_page name section component)
  set(page ${name}.${section})
  set(built ${CMAKE_CURRENT_BINARY_DIR})
  install(FILES ${built}/${page}
    DESTINATION ${CMAKE_INSTALL_MANDIR}/man${section} COMPONENT ${component})
  if(ARGN)
    set(program $<TARGET_FILE:${ARGN}>)
    set(completions bash/${name} zsh/_${name})
    install(FILES ${built}/bash/${name}
      DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions COMPONENT ${component})
    install(FILES ${built}/zsh/_${name}
      DESTINATION ${CMAKE_INSTALL_DATADIR}/zsh/${zsh_folder} COMPONENT ${component})
  endif()
  add_custom_command(OUTPUT ${page} ${completions} VERBATIM
    COMMAND ${CMAKE_COMMAND} -E env CMAKE=${CMAKE_COMMAND} SCDOC=${SCDOC}
      sh ${CMAKE_CURRENT_SOURCE_DIR}/generate.sh ${page} ${program}
    DEPENDS ${ARGN} ${generator} ${CMAKE_CURRENT_SOURCE_DIR}/${page}.scd
      ${root}/docs/cli.md ${root}/conf/sherd.conf)
  add_custom_target(manual_${name} DEPENDS ${built}/${page})
  add_dependencies(sherd_manual manual_${name})
endfunction()

sherd_add_page(sherd 1 cli sherd_cli)
sherd_add_page(sherd-bench 1 cli sherd_bench)
sherd_add_page(sherd.conf 5 cli)
sherd_add_page(sherd-server 8 server sherd_server)
sherd_add_page(sherd-gateway 8 gateway sherd_gateway)
