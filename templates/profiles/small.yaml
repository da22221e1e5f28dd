# Three servers with little data: locks, leader election, configuration. The other profiles extend this one.
summary: Three servers with 4 GB each, for coordination with little data.
members: 3 voters
cores: 2
ram: 4GiB
heap:
  share: 0.5
  most: 31GiB
directMemory: 256MiB
pauseMs: 50
preTouch: true
logDevice: ssd
openFiles: 8192
dataSpace: 20GiB
logSpace: 20GiB
initLimitAtLeast: 10
settings:
  tickTime:
    value: 2000
    why: The value in zoo_sample.cfg. It is set explicitly, because the built-in default is 3000.
  syncLimit:
    value: 5
    why: 10 s at a tickTime of 2000, more than twice the longest pause, fsync and round trip combined.
  snapCount:
    value: 100000
    why: A snapshot every 50000 to 100000 transactions keeps replay after a crash to seconds.
  preAllocSize:
    value: 65536
    why: Logs grow by 64 MB, so that most writes change no file size.
  autopurge.snapRetainCount:
    value: 5
    why: Keeps five snapshots and their logs, so that a corrupt newest snapshot loses no data.
  autopurge.purgeInterval:
    value: 1
    why: Purges old files every hour. Without purging, disks fill up; a daily purge accumulates a day of snapshots.
  commitLogCount:
    value: 500
    why: Transactions kept in memory, so that a member that was briefly offline needs no full snapshot.
  maxClientCnxns:
    value: 60
    why: Maximum connections per address. This stops a client that leaks connections.
  maxCnxns:
    value: 2000
    why: Maximum total connections. With the open file limit, this protects the server from connection floods.
  jvm.pause.monitor:
    value: true
    why: Reports JVM pauses in the metrics and the log.
  standaloneEnabled:
    value: false
    why: One server runs as a quorum of one, so that members can be added and removed.
  reconfigEnabled:
    value: false
    why: Membership changes require restarts. To avoid them, generate with --reconfig or run zkops reconfig enable.
  4lw.commands.whitelist:
    value: srvr,mntr,ruok,isro,conf
    why: The commands that monitoring and zkops use. Commands that list all watches or reset counters stay disabled.
  admin.enableServer:
    value: true
    why: Monitoring and zkops query the AdminServer. Disable it before you add a password or digest, which it would show.
  admin.serverAddress:
    value: 127.0.0.1
    why: The AdminServer exposes the configuration without authentication, so it listens on loopback only.
accepts:
  - code: config.one-voter
    why: An ensemble may begin with one member and grow.
