/* What runs on a host with systemd, read without zkops. */
import type { Host } from '../host.ts'

export interface RunningServer {
  readonly pid: number
  readonly user: string
  readonly group: string
  /** The unit whose control group has the process. */
  readonly unit: string
  readonly words: readonly string[]
}

export interface Services {
  /** The invocation id of each active service, which changes with every start. */
  readonly units: Readonly<Record<string, string>>
  readonly servers: readonly RunningServer[]
}

const UNITS = `for unit in $(systemctl list-units --type=service --state=active --plain --no-legend | cut -d' ' -f1); do
  echo "$unit $(systemctl show -P InvocationID "$unit")"
done`
const SERVERS = 'ps -ww -o pid=,user:32=,group:32=,unit:64=,args= -C java | grep QuorumPeerMain'

export async function servicesOf(host: Host): Promise<Services> {
  const rows = async (script: string): Promise<readonly string[][]> => {
    const lines = (await host.run(script)).stdout.split('\n').filter(Boolean)
    return lines.map((line) => line.trim().split(/\s+/))
  }
  const servers = (await rows(SERVERS)).map(([pid, user, group, unit, ...words]) => ({
    pid: Number(pid),
    user: user!,
    group: group!,
    unit: unit!,
    words,
  }))
  return { units: Object.fromEntries(await rows(UNITS)), servers }
}

/** The JVM takes the last of several sizes. */
export const heapOf = ({ words }: RunningServer): string | undefined =>
  words.findLast((word) => word.startsWith('-Xmx'))?.slice('-Xmx'.length)
