# The manual, which help texts and messages refer to.
set(root ${PROJECT_SOURCE_DIR})
install(FILES ${root}/README.md ${root}/CHANGELOG.md ${root}/SECURITY.md ${root}/LICENSE
  DESTINATION ${CMAKE_INSTALL_DOCDIR} COMPONENT cli)
install(DIRECTORY ${root}/docs DESTINATION ${CMAKE_INSTALL_DOCDIR} COMPONENT cli)
install(FILES ../sherd.conf ../local-6.conf DESTINATION ${CMAKE_INSTALL_DOCDIR}/conf COMPONENT cli)
