/** What "zkops" and "zkops --help" print. With the next prompt, it fits a terminal of 80 columns and 24 lines. */
export const FIRST_SCREEN = `zkops, the operations CLI for Apache ZooKeeper

  zkops status                  Show the leader and all members
  zkops health                  Check health (from cron: zkops help monitoring)
  zkops ls /                    Read znodes; also get, stat, tree, find, grep
  zkops set /app/mode on        Change znodes; also create, rm, cp, undo
  zkops shell                   Browse the tree, with completion
  zkops logs -f                 Follow the server logs; also metrics, top
  zkops purge                   Delete old snapshots and logs; also df
  zkops restart --all           Perform a rolling restart
  zkops diagnose                Find the cause of an outage or a failed start
  zkops data repair             Repair a server that does not start
  zkops log history /app/mode   Find who changed a znode; also log dump

  zkops reconfig add server.4=zk4 --install
  zkops backup create --repo /backup/zk
  zkops backup restore --repo /backup/zk --at 2h --install
  zkops config generate --profile medium --server 1=a 2=b 3=c --output conf

Commands use this host, or -c zk1:2181, -c ssh://zk1, docker://zk, kubectl://zk.
A change shows its plan and asks first. The verbs of zkCli.sh work too.
More: "zkops help" lists all commands and guides; "zkops COMMAND --help".
`

export const asksForFirstScreen = (argv: readonly string[]): boolean =>
  argv.every((word) => /^(-h|--(help|json|verbose|no-color|no-progress))$/.test(word))
