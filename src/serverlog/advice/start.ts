import { MISSING_CLASS } from '../../config/prometheus.ts'
import { MISSING_MYID } from '../../config/rules/myid.ts'
import { type Advice, refine } from './advice.ts'

export const START_ADVICE: readonly Advice[] = refine(
  ['diagnose.start-failed', 'diagnose.fatal-error'],
  [
    {
      variant: 'java-version',
      when: /UnsupportedClassVersion|Unsupported major\.minor|NoSuchMethodError.*java\.nio\.\w*Buffer/,
      phrase: 'runs on a Java version that is too old for its classes',
      remedy:
        'Run the server on a newer Java version: ZooKeeper 3.10 requires Java 17. Check JAVA_HOME in its environment.',
    },
    {
      variant: 'main-class',
      when: /(?:main class|ClassNotFoundException:|^\S+ ?: .*) org\.apache\.zookeeper\.server\.\S*Main\b/,
      phrase: 'has no ZooKeeper classes on its class path',
      remedy:
        'Install the binary distribution (apache-zookeeper-VERSION-bin.tar.gz); the other archive has only sources.',
    },
    {
      variant: 'class-path',
      when: /NoClassDefFoundError(?!: Could not init)|ClassNotFoundException|NoSuch(?:Method|Field)Error|AbstractMethodError/,
      subject: /(?:NoClassDefFoundError|ClassNotFoundException): ([\w./$]+)(?:\s*$|\n)/,
      phrase: 'lacks a class[ ({})], or has the wrong version of a library',
      remedy:
        'Compare the jars on the class path with the lib directory of this release, and check the class names in the configuration.',
    },
    {
      variant: 'cgroup',
      when: /jdk\.internal\.platform\.(?:cgroup|Cgroup)/,
      phrase: 'runs on a JVM that cannot read the cgroups of this host',
      remedy: 'Use an image or package with a current JDK update, or add -XX:-UseContainerSupport to the JVM flags.',
    },
    {
      variant: 'jvm-options',
      when: /Unrecognized (?:VM )?option|Invalid (?:maximum|initial) heap|Improperly specified|initialization of VM|create the Java Virtual|Error opening (?:zip|log) file/,
      phrase: 'has JVM options that the JVM rejects',
      remedy: 'Correct the option that the message names, in JVMFLAGS, SERVER_JVMFLAGS or java.env.',
    },
    {
      variant: 'no-java',
      when: /JAVA_HOME is not set|java\W*: (?:No such file|(?:command )?not found)/,
      phrase: 'found no Java',
      remedy: 'Install Java, or set JAVA_HOME in the environment of the service.',
    },
    {
      variant: 'script-permissions',
      when: /^(?:\S+:|\[Errno \d+\]) .*(?:Permission denied|Read-only file system|Operation not permitted)|writable\] FAILED/,
      phrase: 'is not permitted to write a file or directory that its start script needs',
      remedy:
        "If the path in the message belongs on a volume, first check that it is mounted, because the server would start without its data. Then make the path writable for the server's user. For a volume, set its owner or fsGroup.",
    },
    {
      variant: 'script-refused',
      when: /MEMBER_ID: the server list|^Member \d+ does not start|, but this is member |ERROR +==> /,
      remedy:
        'The start script of the container refused to start the server. Correct the variable, server list or volume that its message names.',
    },
    {
      variant: 'no-reason',
      when: /FAILED TO START/,
      phrase: 'exited at once, and the start script does not show why',
      remedy:
        'Pass logs/zookeeper-*.out to "zkops diagnose LOG", or run "zkServer.sh start-foreground" to see the error.',
    },
    {
      variant: 'dependency',
      when: /Dependency failed for/,
      code: 'diagnose.start-failed',
      phrase: 'was not started, because a dependency of its systemd unit failed',
      remedy:
        'Run "systemctl list-dependencies" on the unit, and "journalctl -b -p err". If a mount failed, attach the disk of dataDir or dataLogDir. Do not start the server on the empty mount point.',
    },
    {
      variant: 'oom-killer',
      when: /killed by the OOM killer|oom-kill/,
      phrase: 'was killed by the OOM killer',
      remedy:
        'Compare -Xmx and the direct buffers with MemoryMax of the unit and the memory of the host. "journalctl -k" shows which limit was reached.',
    },
    {
      variant: 'killed',
      when: /code=killed, status=9|status=137/,
      phrase: 'was killed with SIGKILL',
      remedy:
        'Check the heap first: zkServer.sh makes the JVM kill itself when that is full, and usually leaves java_pid*.hprof in its working directory. Other common causes are the OOM killer ("journalctl -k"), a stop timeout and a user.',
    },
    {
      variant: 'jvm-crash',
      when: /fatal error has been detected by the Java|code=dumped/,
      phrase: 'crashed inside the JVM',
      remedy: 'Read the hs_err_pid file that the JVM wrote. Check native libraries and agents, and update the JDK.',
    },
  ],
)

export const CONFIG_ADVICE: readonly Advice[] = refine('data.config', [
  {
    variant: 'no-myid',
    when: /myid file is missing/,
    phrase: 'found no myid file: its data directory may be empty or missing',
    remedy: MISSING_MYID,
  },
  {
    variant: 'invalid-myid',
    when: /serverid .* is not a number/,
    phrase: 'found no number in its myid file',
    remedy: 'Write only the id of this server, such as 1, to the file myid in its dataDir.',
  },
  {
    variant: 'class-path',
    when: /ClassNotFoundException|class was not found/,
    subject: /ClassNotFoundException: ([\w.$]+)/,
    phrase: 'lacks a class that its configuration names[ ({})]',
    remedy: MISSING_CLASS,
  },
  {
    variant: 'unlisted-id',
    when: /not in the peer list/,
    remedy:
      'Compare myid with the server.N entries, also in the dynamic configuration file. Add the missing entry, or correct myid if it is not the id of this host.',
  },
])

export const FILE_ADVICE: readonly Advice[] = refine(
  ['data.not-writable', 'data.missing'],
  [
    {
      variant: 'permissions',
      when: /Permission denied|Cannot write to|Unable to create/,
      remedy:
        'Check that the volume is mounted read-write, and that the user of the server owns dataDir, dataLogDir and the files in them ("ls -ld", "findmnt -T").',
    },
    {
      variant: 'system-error',
      when: /FileNotFoundException(?!.*Read-only)/,
      remedy:
        'Read the system error in parentheses. Check the owner and mode of the directory, that it exists, and that its file system is writable and has space.',
    },
  ],
)
