# Part of the installation: the program writes its man pages and completions, and they are installed.
# Requires: cairn_program, cairn_file_page, cairn_mandir and cairn_datadir.

# Not in the build directory, which may belong to another user.
execute_process(COMMAND mktemp -d OUTPUT_VARIABLE scratch OUTPUT_STRIP_TRAILING_WHITESPACE
                COMMAND_ERROR_IS_FATAL ANY)
file(MAKE_DIRECTORY ${scratch}/man)
execute_process(COMMAND ${cairn_program} help --man ${scratch}/man OUTPUT_QUIET
                COMMAND_ERROR_IS_FATAL ANY)
file(COPY ${cairn_file_page} DESTINATION ${scratch}/man NO_SOURCE_PERMISSIONS)
execute_process(COMMAND gzip -9 --no-name --recursive ${scratch}/man COMMAND_ERROR_IS_FATAL ANY)
execute_process(COMMAND ${cairn_program} help --completion bash OUTPUT_FILE ${scratch}/cairn
                COMMAND_ERROR_IS_FATAL ANY)
execute_process(COMMAND ${cairn_program} help --completion zsh OUTPUT_FILE ${scratch}/_cairn
                COMMAND_ERROR_IS_FATAL ANY)

cmake_path(ABSOLUTE_PATH CMAKE_INSTALL_PREFIX OUTPUT_VARIABLE prefix)
cmake_path(ABSOLUTE_PATH cairn_mandir BASE_DIRECTORY "${prefix}")
cmake_path(ABSOLUTE_PATH cairn_datadir BASE_DIRECTORY "${prefix}")
# Debian's zsh looks into different folders below /usr and /usr/local.
set(zsh_folder site-functions)
if(prefix MATCHES "/usr/?$" AND EXISTS /etc/debian_version)
  set(zsh_folder vendor-completions)
endif()
foreach(section 1 5)
  file(GLOB pages ${scratch}/man/*.${section}.gz)
  file(INSTALL ${pages} DESTINATION "${cairn_mandir}/man${section}" TYPE FILE)
endforeach()
file(INSTALL ${scratch}/cairn DESTINATION "${cairn_datadir}/bash-completion/completions" TYPE FILE)
file(INSTALL ${scratch}/_cairn DESTINATION "${cairn_datadir}/zsh/${zsh_folder}" TYPE FILE)
file(REMOVE_RECURSE ${scratch})
