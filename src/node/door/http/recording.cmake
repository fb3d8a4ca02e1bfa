# Writes the template of a recording: index.html with its style, its icon and the modules of viewer.js inside.
# Whoever saves a recording replaces "RECORDING" with the data.   cmake -DOUT=FILE -P recording.cmake
cmake_minimum_required(VERSION 3.25)
set(page ${CMAKE_CURRENT_LIST_DIR}/page)

# Appends a module to `script`, after the modules that it imports. All modules then share one scope, so
# their top-level names must differ. Only the lines that import are removed.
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
file(READ ${page}/cairn.svg icon HEX)
string(REGEX REPLACE "(..)" "%\\1" icon "${icon}")
set(policy "default-src 'none'; script-src 'unsafe-inline'; style-src 'unsafe-inline'; img-src data:")
string(REPLACE "<title>" "<meta http-equiv=\"Content-Security-Policy\" content=\"${policy}\">\n<title>" html "${html}")
string(REPLACE "\"cairn.svg\"" "\"data:image/svg+xml,${icon}\"" html "${html}")
string(REPLACE "<link rel=\"stylesheet\" href=\"page.css\">" "<style>\n${style}</style>" html "${html}")
string(REPLACE "<script type=\"module\" src=\"main.js\">"
       "<script type=\"application/json\" id=\"data\">\"RECORDING\"</script>\n<script type=\"module\">\n${script}" html "${html}")
file(WRITE ${OUT} "${html}")
