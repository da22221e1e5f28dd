/* Five kinds of script that public images and monitoring setups run, written for these tests. */
import { BIN, run } from '../cli/run.ts'

/** Without a newline, the server has read all input when it closes the connection, so no reset can cut the response. */
const ASK = {
  nc: 'ask() { printf %s "$1" | nc 127.0.0.1 "$PORT"; }',
  zkops: 'ask() { "$ZKOPS" "$1" 127.0.0.1 "$PORT" --timeout 30s; }',
}

const SCRIPTS = {
  // The liveness probe of a pod.
  liveness: 'test "$(ask ruok)" = imok',
  // A container's health check, which also requires a quorum.
  readiness: `ask ruok | grep -q imok && ! ask stat | grep -q 'not currently serving'`,
  // An item of a Zabbix agent.
  item: `ask mntr | awk '$1 == "zk_server_state" { print $2 }'`,
  // A Nagios plug-in.
  nagios: `ask srvr | grep -Ex 'Mode: (leader|follower)' || { echo CRITICAL; exit 2; }`,
  // A cron job that forwards each metric. The values change between two runs.
  collector: 'ask mntr | while read -r name value; do test -z "$value" || echo "zookeeper.$name"; done | sort',
}

/** The exit code and the output of each script, when it asks the server through this program. */
export async function probeAnswers(program: keyof typeof ASK, port: number): Promise<Record<string, string>> {
  const env = { PORT: String(port), ZKOPS: BIN }
  const answers = Object.entries(SCRIPTS).map(async ([name, script]) => {
    const { exitCode, stdout } = await run('sh', ['-c', `${ASK[program]}\n${script}`], { env })
    return [name, `${exitCode} ${stdout}`.trim()]
  })
  return Object.fromEntries(await Promise.all(answers))
}
