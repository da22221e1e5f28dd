# Turns what inputs.sh has seen of a server into the list of its inputs: "KIND ROLE PATH", where ROLE is "input", or
# "above" for a directory or link on the way to one. src/hosts/survey/inputs.ts describes the kinds.

function add(kind, path) {
  # Each reload of systemd generates the unit of an init script anew.
  if (path == "" || path ~ /[*?$%]/ || path ~ /^\/(dev\/|proc\/|sys\/|run\/systemd\/generator)/) return
  if (path !~ /^\//) { if (cwd == "") return; path = cwd "/" path }
  sub(/\/+$/, "", path)
  if (path == "" || path in LISTED && kind != "program") return
  LISTED[path] = 1
  print kind, "input", path
  while (sub(/\/[^\/]*$/, "", path) && path != "" && !(path in ABOVE)) { ABOVE[path] = 1; print kind, "above", path }
}
function name_of(path) { sub(/.*\//, "", path); return path }
function directory_of(path) { sub(/\/[^\/]*$/, "", path); return path }

# A launcher takes every jar of its own directories, but only certain ones of the directory that Debian's packages share.
function add_jar(path) {
  add("library", path)
  JARS[name_of(path)] = 1
  if (directory_of(path) != "/usr/share/java") add("library", directory_of(path))
}

# The launchers put paths of the form BIN/../lib on the class path. A directory on it has the logging configuration.
function add_class_path(text,   count, i, entries, entry, bin) {
  count = split(text, entries, ":")
  for (i = 1; i <= count; i++) {
    entry = entries[i]
    if (bin == "" && match(entry, /bin\/[.][.]\//)) bin = substr(entry, 1, RSTART + 2)
    if (entry ~ /\/[*]$/) add("optional", directory_of(entry))
    else if (entry ~ /[*]/) continue
    else if (entry ~ /[.]jar$/) add_jar(entry)
    else if (entry != "") { add("optional", entry "/logback.xml"); add("optional", entry "/log4j.properties") }
  }
  count = bin == "" ? 0 : split("zkServer.sh zkEnv.sh zookeeper-server-start zookeeper-server-start.sh kafka-run-class kafka-run-class.sh", entries)
  for (i = 1; i <= count; i++) add("optional", bin "/" entries[i])
  if (bin != "") add("launcher", bin)
}

# A flag names files that Java reads, or a file whose directory it writes to.
function add_flag(flag,   is_output, path) {
  if (flag ~ /^-XX:(On|HeapDumpPath|ErrorFile)|([Pp]assword|[Ss]ecret|Digest|URL)=/) return
  is_output = flag ~ /^-(Xlog|XX:LogFile|XX:StartFlight)/
  sub(/file:\/\//, "file:", flag)
  while (match(flag, /[=:,]\/[^=:,\/][^=:,]*/)) {
    path = substr(flag, RSTART + 1, RLENGTH - 1)
    flag = substr(flag, RSTART + RLENGTH)
    if (is_output) add("place", directory_of(path)); else NAMED[path] = 1
  }
}

{ kind = $1; text = substr($0, length(kind) + 2) }
kind == "argument" {
  if (++position == 1) program = text
  else if (previous ~ /^--?(cp|class-?path)$/) class_path = text
  else if (text ~ /^-/) add_flag(text)
  else if (text ~ /^@\//) NAMED[substr(text, 2)] = 1
  previous = text
  next
}
kind == "CLASSPATH" { if (class_path == "") class_path = text; next }
kind == "PATH" { search_path = text; next }
kind ~ /OPTIONS$/ { for (i = 2; i <= NF; i++) add_flag($i); next }
kind == "written" { WRITTEN[text] = 1; next }
kind == "open" { sub(/ [(]deleted[)]$/, "", text); OPEN[text] = 1; next }
kind == "setting" {
  sub(/[ \t\r]+$/, "", text)
  is_own = text ~ /^[ \t]*([#!]|dataDir|dataLogDir|dynamicConfigFile|admin[.]commandURL)/
  if (!is_own && match(text, /(ocation|Path|File|Dir|onfig|eytab)[ \t]*[=: \t][ \t]*\//)) NAMED[substr(text, RSTART + RLENGTH - 1)] = 1
  next
}
kind == "script" {
  if (text ~ /\/java$/) add("program", text)
  else if (text ~ /^\//) add(text ~ /\/bin\/(sh|bash|env)$/ ? "system" : "launcher", text)
  if (text == "/etc/init.d/zookeeper") add("launcher", "/etc/zookeeper/conf/environment")
  next
}
kind == "system" && text ~ /^\/(var\/)?tmp\// { next }
{ add(kind, text) }
END {
  if (program ~ /\//) add("program", program)
  count = program ~ /\// ? 0 : split(search_path, directories, ":")
  for (i = 1; i <= count; i++) add("program", directories[i] "/" program)
  add_class_path(class_path)
  # The manifest of a jar can add others to the class path.
  for (path in OPEN) if (!(name_of(path) in JARS)) add("library", path)
  for (path in NAMED) add(path in WRITTEN ? "place" : "named", path)
}
