# Decides which services run ZooKeeper, and with which configuration. installation.sh describes the output.
# The input is "/proc/PID CONFIG" for each server, and then the output of "systemctl show".
# A wrapper script cannot be run without starting the server, so its assignments and commands are followed instead.
# A value that still contains "$" or "`" afterwards is unknown.

function emit(key, value) { if (value != "") print P["Id"], key, value }
function base(path) { sub(/.*\//, "", path); return path }
function is_known(text) { return text !~ /[$`]/ }
function resolve(path) { return path ~ /^\// ? path : cwd "/" path }

# Reading a directory ends some versions of awk, and a pipe would block.
function is_file(path) {
  if (!(path in IS_FILE)) IS_FILE[path] = path ~ /^\/[^'*?]*$/ && is_known(path) && system("test -f '" path "'") == 0
  return IS_FILE[path]
}

# Reads a file into L[file, 1...], without comments and with continued lines joined. Returns -1 if it is unreadable.
function load(file,   count, line, more, status) {
  while (count < 3000 && (status = (getline line <file)) > 0) {
    if (!count && line ~ /^#!/) L[file, 0] = line
    if (line ~ /^[ \t]*[#;]/) continue
    while (sub(/\\$/, "", line) && (getline more <file) > 0) line = line more
    L[file, ++count] = line
  }
  close(file)
  return status < 0 ? -1 : count + 0
}
function first_line(file,   line) { getline line <file; close(file); return line }

# Returns the first word of a text without its quotes, and leaves the remainder in "rest". Also sets "is_quote_open".
function take(text,   word, quote, c, i) {
  sub(/^[ \t]+/, "", text)
  for (i = 1; (c = substr(text, i, 1)) != ""; i++) {
    if (c == "\\" && quote != "'") word = word substr(text, ++i, 1)
    else if (c == quote) quote = ""
    else if (quote == "" && c ~ /["']/) quote = c
    else if (quote == "" && c ~ /[ \t;]/) break
    else word = word c
  }
  rest = substr(text, i + 1)
  is_quote_open = quote != ""
  return word
}

function expand(text,   done, reference, name, fallback) {
  while (length(done) < 65536 && match(text, /[$]([A-Za-z_][A-Za-z_0-9]*|[0-9@*]|[{][A-Za-z_0-9@]+(:?[-=][^{}]*)?[}])/)) {
    done = done substr(text, 1, RSTART - 1)
    name = reference = substr(text, RSTART, RLENGTH)
    text = substr(text, RSTART + RLENGTH)
    gsub(/^[$][{]?|[}]$/, "", name)
    fallback = reference
    if (match(name, /:?[-=]/)) {
      fallback = substr(name, RSTART + RLENGTH)
      name = substr(name, 1, RSTART - 1)
      fallback = expand(fallback)
    }
    done = done (name in V ? V[name] : fallback)
  }
  return done text
}

# Returns 0 if the text is not an assignment.
function assign(assignment, is_exported,   name) {
  name = substr(assignment, 1, index(assignment, "=") - 1)
  if (name !~ /^[A-Za-z_][A-Za-z_0-9]*$/) return 0
  V[name] = substr(assignment, length(name) + 2)
  if (is_exported) EXPORTED[name] = 1
  return 1
}

function read_environment(   count, i, j, lines, file, line, files, is_unread) {
  # systemctl escapes control characters, and its old releases do not quote a value with spaces.
  is_unread = P["Environment"] ~ /\\[a-z0-9]/
  for (rest = P["Environment"]; rest != ""; ) if (!assign(take(rest), 1)) is_unread = 1
  count = split(P["EnvironmentFiles"], files, "\n")
  for (i = 1; i < count; i++) {
    file = files[i]
    lines = is_file(file) ? load(file) : 0
    if (lines < 0 || file ~ /[*?]/) is_partial = is_unread = 1
    for (j = 1; j <= lines; j++) {
      line = L[file, j]
      gsub(/^[ \t]+|[ \t\r]+$/, "", line)
      if (line !~ /^[^=]*=["']/) { assign(line, 1); continue }
      # A quoted value can span lines. A launcher splits it at a line break as at a space.
      for (take(line); is_quote_open && j < lines; take(line)) line = line " " L[file, ++j]
      assign(take(line), 1)
    }
  }
  if (is_unread) emit("unread", "yes")
  for (i in V) emit("variable", i "=" V[i])
}

# Records a command that starts a server. A service that starts two belongs to neither.
function found(new_kind, path, file, depth,   name) {
  if (file != "") file = resolve(file)
  if (kind != "") { if (file != config) is_shared = 1; return }
  kind = new_kind; launcher = path; config = file; is_wrapped = depth > 0; start_cwd = cwd
  for (name in EXPORTED) if (is_known(V[name])) exports = exports P["Id"] " export " name "=" V[name] "\n"
}

# Follows zkEnv.sh, for a caller who may not run it. W[at] is zkServer.sh.
function apache_launcher(W, at, depth,   path, directory, option, file, argument) {
  path = resolve(W[at])
  directory = "ZOOCFGDIR" in EXPORTED ? V["ZOOCFGDIR"] : ""
  if (W[at + 1] == "--config") { option = directory = W[at + 2]; at += 2 }
  if (W[at + 1] ~ /^(stop|status|version|print-cmd)$/) return
  # An action that is not understood may be a start.
  if (W[at + 1] !~ /^(start|start-foreground|restart)$/) { is_mentioned = 1; return }
  if (W[at + 2] !~ /^([0-9]?[<>]|[;&|#)])/) argument = W[at + 2]
  if (directory == "") {
    directory = path
    if (!sub(/\/bin\/[^\/]*$/, "/conf", directory)) directory = "$"
    if (path ~ /^\/usr\/share\/zookeeper\//) directory = "/etc/zookeeper/conf"
  }
  file = argument
  if (file == "") file = "ZOOCFG" in EXPORTED ? V["ZOOCFG"] : "zoo.cfg"
  if (file !~ /\//) file = (is_partial ? "$" : directory) "/" file
  if (kind == "") { config_option = option; config_argument = argument }
  found("zookeeper", path, file, depth)
}

# Only a script that sources zkEnv.sh is Apache's. Another one with that name is a wrapper.
function is_apache(path,   count) {
  if (!is_file(path) || (count = load(path)) < 0) return 1
  while (count > 0) if (L[path, count--] ~ /zkEnv[.]sh/) return 1
  return 0
}

# Root reads these scripts for the user of the service, who may have written them and gets the values that they export.
function is_withheld(file) {
  if (P["User"] !~ /^[A-Za-z0-9_][A-Za-z0-9_.-]*$/ || P["User"] ~ /^(root|0)$/) return 0
  return system("find -L '" file "' ! -perm -040 ! -perm -004 ! -user " P["User"] " 2>/dev/null | grep -q .") == 0
}
function follow(file, depth,   count, i) {
  if (depth > 4 || file in FOLLOWED || is_withheld(file)) return
  FOLLOWED[file] = 1
  count = load(file)
  for (i = 1; i <= count; i++) scan(L[file, i], depth)
}

function call(W, at, count, depth,   file, i, all) {
  file = resolve(W[at])
  if (!is_file(file)) return
  if (file !~ /[.]sh$/ && first_line(file) !~ /^#!.*[\/ ](ba|da|k|z)?sh/) return
  for (i = at + 1; i <= count && W[i] != ";"; i++) all = all " " W[i]
  V["@"] = V["*"] = all; V["0"] = file; V["1"] = W[at + 1]; V["2"] = W[at + 2]
  follow(file, depth + 1)
}

function scan(line, depth,   is_export, W, count, i, word, name, is_first) {
  sub(/^[ \t]+/, "", line)
  is_export = sub(/^export +/, "", line)
  while (line ~ /^[A-Za-z_][A-Za-z_0-9]*=/) {
    word = take(line)
    line = rest
    assign(expand(word), is_export || line ~ /^[^#]/)
    sub(/^[ \t]+/, "", line)
  }
  if (line ~ /^(#|echo |printf |log_)/) return
  line = expand(line)
  gsub(/["']/, "", line)
  gsub(/;|&&|[|][|]/, " ; ", line)
  count = split(line, W)
  for (i = 1; i <= count; i++) {
    word = W[i]; name = base(word); is_first = i == 1 || W[i - 1] ~ /^(;|then|do|exec|-l?c)$/
    if (is_export) { if (word in V) EXPORTED[word] = 1 }
    else if (word ~ /^[A-Z_]+=/) assign(word, 1)
    else if (is_first && word == "cd") cwd = resolve(W[++i])
    else if (is_first && word ~ /^([.]|source)$/) { if (is_file(W[++i])) follow(W[i], depth + 1) }
    else if (word ~ /^org[.]apache[.]zookeeper[.]server[.].*Main$/) { if (!depth) java = line; found("java", "", W[i + 1], depth) }
    else if (name ~ /^zookeeper-server-start([.]sh)?$/) found("kafka", resolve(word), W[i + 1 + (W[i + 1] == "-daemon")], depth)
    else if (name ~ /^zkServer([.]sh)?$/ && is_apache(resolve(word))) apache_launcher(W, i, depth)
    else if (name ~ /^(su|sudo|runuser|setpriv|gosu|chpst|setuidgid|daemon|daemonize|start-stop-daemon)$/) changes_user = 1
    else if (name ~ OTHER_PROGRAM && (is_first || word ~ /bin\//)) is_shared = 1
    else if (word ~ /\// && (!depth || name ~ /zk|zoo|start|[.]sh$/) && name !~ /[.](cfg|jar|log|out|pid)$/) call(W, i, count, depth)
  }
}

# Sets "program" to the name of a process, and returns its parent.
function parent_of(pid,   line, fields) {
  program = line = first_line("/proc/" pid "/stat")
  gsub(/^[0-9]* [(]|[)] [^)]*$/, "", program)
  sub(/.*[)] /, "", line)
  split(line, fields)
  return fields[2] + 0
}
function descends(pid, ancestor) {
  while (pid > 1 && pid != ancestor) pid = parent_of(pid)
  return pid == ancestor
}

# Whether the control group has a process that neither wraps the server nor handles its output.
function has_other_program(server,   roots, i, file, pid, has_other) {
  split("/sys/fs/cgroup /sys/fs/cgroup/systemd /sys/fs/cgroup/unified", roots)
  for (i = 1; i <= 3; i++) {
    file = roots[i] P["ControlGroup"] "/cgroup.procs"
    while ((getline pid <file) > 0) {
      if (descends(server, pid + 0)) continue
      if (P["ControlPID"] > 0 && descends(pid + 0, P["ControlPID"] + 0)) continue
      if (parent_of(pid) && program !~ HELPER) has_other = 1
    }
    close(file)
  }
  return has_other
}

function server_in(group,   pid) {
  if (group != "") for (pid in GROUPS) if (index(GROUPS[pid], ":" group "/")) return pid + 0
  return 0
}

# Returns "yes" if the service exists to run the server, "maybe" if it is involved, and nothing otherwise.
function verdict(server,   main, is_named) {
  main = P["MainPID"] + 0
  is_named = P["Id"] ~ /(^|[-\/])(zookeeper|zk)(-server)?([-0-9]*|@.*)([.]service)?$/
  # The scripts of a boot start whatever the host needs, and a job ends after its command.
  if (P["Id"] ~ /(^|\/)(rc[-.]local|cloud-)/) return ""
  if (server && main == server) return has_other_program(server) || P["Transient"] == "yes" ? "maybe" : "yes"
  if (P["Type"] == "oneshot" && P["RemainAfterExit"] != "yes") return ""
  if (kind == "") return is_named || is_mentioned || is_shared && P["ExecStart"] ~ / zookeeper[ \n]/ ? "maybe" : ""
  if (is_shared || P["Transient"] == "yes") return "maybe"
  if (server && (has_other_program(server) || main && !descends(server, main))) return "maybe"
  return "yes"
}

function report(   server, runs, count, i, commands, key, values) {
  if (P["Id"] == "" || P["Id"] in REPORTED || P["LoadState"] ~ /masked|not-found/) return
  REPORTED[P["Id"]] = 1
  kind = launcher = config = java = exports = config_option = config_argument = ""
  is_mentioned = is_shared = is_partial = is_wrapped = changes_user = 0
  split("", V); split("", EXPORTED); split("", FOLLOWED)
  start_cwd = cwd = P["WorkingDirectory"]
  sub(/^[-!]/, "", cwd)
  if (cwd == "~") cwd = "$"
  read_environment()
  count = split(P["ExecStart"], commands, "\n")
  for (i = 1; i < count; i++) scan(commands[i], 0)
  server = server_in(P["ControlGroup"])
  if ((runs = verdict(server)) == "") return
  emit("runs", runs)
  if (server) { emit("server", server); if (CONFIGS[server] != "") config = CONFIGS[server] }
  if (is_known(config)) emit("config", config)
  if (launcher != "" && is_known(launcher)) emit("launcher", launcher)
  emit("option", config_option); emit("argument", config_argument)
  if (is_known(start_cwd)) emit("cwd", start_cwd)
  if (is_partial || is_wrapped || changes_user) emit("inexact", "yes")
  else if (is_known(java)) emit("command", java)
  printf "%s", exports
  # The prefixes "+" and "!" of a command make systemd ignore User=.
  if (P["ExecStartEx"] ~ /flags=[^;]*(privileged|no-setuid)/) P["User"] = ""
  if (P["User"] !~ /^(root|0)?$/) emit("user", P["User"])
  else if (kind != "" && !changes_user) emit("user", "0")
  for (key in P) {
    count = key ~ /^(Environment|ExecStartEx|Id)$/ ? 0 : split(P[key], values, "\n")
    for (i = 1; i <= count; i++) emit(key, values[i])
  }
}

BEGIN {
  OTHER_PROGRAM = "^(kafka-server-start|solr|hbase|hbase-daemon|start-hbase|pulsar|pulsar-daemon|supervisord|docker|docker-compose|podman|nerdctl)([.]sh)?$"
  HELPER = "^((ba|da)?sh|.*[.]sh|tee|logger|cat|sleep|tail|rotatelogs|cronolog|systemd-cat|.sd-pam.)$"
}
/^\/proc\/[0-9]+ / {
  process = $1
  file = process "/cgroup"
  CONFIGS[base(process)] = substr($0, length($1) + 2)
  while ((getline line <file) > 0) if (line ~ /^0::|:name=systemd:/) GROUPS[base(process)] = GROUPS[base(process)] line "/ "
  close(file)
  next
}
/=/ {
  key = substr($0, 1, index($0, "=") - 1)
  value = substr($0, length(key) + 2)
  if (key == "EnvironmentFile") key = "EnvironmentFiles"
  if (key == "ExecStart") { sub(/^[{] path=[^;]*; argv[^=]*=/, "", value); sub(/ ; ignore_errors=.*/, "", value) }
  if (key == "EnvironmentFiles" && sub(/ [(]ignore_errors=no.*/, "", value)) P["RequiredFiles"] = P["RequiredFiles"] value "\n"
  if (key == "EnvironmentFiles") sub(/ [(]ignore_errors=.*/, "", value)
  P[key] = key ~ /^(ExecStart|EnvironmentFiles)$/ && value != "" ? P[key] value "\n" : value
  next
}
{ report(); split("", P) }
END { report() }
