# Generates the template of a recording: index.html with its style, its icon and the modules of
# viewer.js inlined. Saving a recording replaces "RECORDING" in the template with the data.
# Usage: cmake -DOUT=FILE -P recording.cmake
cmake_minimum_required(VERSION 3.25)
set(page ${CMAKE_CURRENT_LIST_DIR}/page)

# Appends a module to `script`, after the modules that it imports, and removes its import lines. All
# modules then share one scope, so their top-level names must differ.
function(append_module name)
  if(name IN_LIST appended)
    return()
  endif()
  list(APPEND appended ${name})
  file(READ ${page}/${name} text)
  string(REGEX MATCHALL " from '\\./[a-z]+\\.js'" imports "${text}")
  foreach(import ${imports})
    string(REGEX MATCH "[a-z]+\\.js" imported "${import}")
    append_module(${imported})
  endforeach()
  string(REGEX REPLACE "\nimport {[^}]*} from '[^']*';" "" text "${text}")
  set(script "${script}${text}" PARENT_SCOPE)
  set(appended ${appended} PARENT_SCOPE)
endfunction()
append_module(viewer.js)

file(READ ${page}/index.html html)
file(READ ${page}/page.css style)

# Removes each part that begins with a match of `begin` and ends with `end`.
function(remove_parts variable begin end)
  set(text "${${variable}}")
  string(LENGTH "${end}" length)
  while(text MATCHES "${begin}")
    string(FIND "${text}" "${CMAKE_MATCH_0}" from)
    string(SUBSTRING "${text}" ${from} -1 rest)
    string(SUBSTRING "${text}" 0 ${from} text)
    string(FIND "${rest}" "${end}" to)
    math(EXPR to "${to} + ${length}")
    string(SUBSTRING "${rest}" ${to} -1 rest)
    string(APPEND text "${rest}")
  endwhile()
  set(${variable} "${text}" PARENT_SCOPE)
endfunction()
# A recording has no live cluster, so the parts that need one are removed.
remove_parts(html " *<section [^>]*data-live" "</section>\n")
remove_parts(html "<button [^>]*data-live" "</button>")
remove_parts(html "<dialog " "</dialog>\n")
remove_parts(style "/\\* (Writes and faults|One node|The chain|Charts) \\*/" "\n\n")
string(REPLACE "Looking for the nodes …" "This recording needs a current browser with JavaScript. Save the file, and open it there." html "${html}")
string(REPLACE "No event is recorded yet." "This file is a recording of a cairn cluster, but its script has not run. A web server may forbid scripts." html "${html}")
remove_parts(html "<noscript>" "</noscript>\n")

file(READ ${page}/cairn.svg icon HEX)
string(REGEX REPLACE "(..)" "%\\1" icon "${icon}")
set(policy "default-src 'none'; script-src 'unsafe-inline'; style-src 'unsafe-inline'; img-src data:")
string(REPLACE "<title>" "<meta http-equiv=\"Content-Security-Policy\" content=\"${policy}\">\n<title>" html "${html}")
string(REPLACE "\"cairn.svg\"" "\"data:image/svg+xml,${icon}\"" html "${html}")
string(REPLACE "<link rel=\"stylesheet\" href=\"page.css\">" "<style>\n${style}</style>" html "${html}")
string(REPLACE "<script type=\"module\" src=\"main.js\">"
       "<script type=\"application/json\" id=\"data\">\"RECORDING\"</script>\n<script type=\"module\">\n${script}" html "${html}")
file(WRITE ${OUT} "${html}")
