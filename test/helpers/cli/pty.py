# Runs a program in a pseudo-terminal: pty.py ROWS COLUMNS PROGRAM [ARGS]
# The program's output goes to stdout as JSON Lines, and JSON Lines on stdin send keys and signals, resize or hang up.
# The last line has the exit status, and the terminal's settings before and after.
import base64, fcntl, json, os, select, signal, struct, subprocess, sys, termios

rows, cols, argv = int(sys.argv[1]), int(sys.argv[2]), sys.argv[3:]


def emit(**event):
    sys.stdout.write(json.dumps(event) + "\n")
    sys.stdout.flush()


def resize(rows, cols):
    fcntl.ioctl(slave, termios.TIOCSWINSZ, struct.pack("HHHH", rows, cols, 0, 0))


def settings():
    return subprocess.run(["stty", "-a"], stdin=slave, capture_output=True, text=True).stdout


master, slave = os.openpty()
resize(rows, cols)
before = settings()
pid = os.fork()
if pid == 0:
    os.setsid()
    fcntl.ioctl(slave, termios.TIOCSCTTY, 0)
    for fd in (0, 1, 2):
        os.dup2(slave, fd)
    os.closerange(3, 256)
    os.execvp(argv[0], argv)
emit(pid=pid)

commands, hung = b"", False
while True:
    watched = [sys.stdin.fileno()] + ([] if hung else [master])
    ready, _, _ = select.select(watched, [], [], 0.05)
    if master in ready:
        emit(out=base64.b64encode(os.read(master, 65536)).decode())
        continue
    if sys.stdin.fileno() in ready:
        chunk = os.read(sys.stdin.fileno(), 65536)
        commands += chunk
        *lines, commands = commands.split(b"\n")
        for line in lines:
            command = json.loads(line)
            if "send" in command:
                os.write(master, command["send"].encode())
            if "resize" in command:
                resize(*command["resize"])
            if "signal" in command:
                os.kill(pid, getattr(signal, command["signal"]))
            if "hangup" in command:
                os.close(slave)
                os.close(master)
                hung = True
        if not chunk:
            os.kill(pid, signal.SIGKILL)
    ended, status = os.waitpid(pid, os.WNOHANG)
    if ended:
        break

while not hung and select.select([master], [], [], 0.1)[0]:
    emit(out=base64.b64encode(os.read(master, 65536)).decode())
emit(code=os.waitstatus_to_exitcode(status), before=before, after=None if hung else settings())
