/* What a login without any privilege sees of the server on a test host. */
import type { Host } from './host.ts'

const USER = 'guest'
const WORDS = 'conf cons dirs dump envi hash isro mntr ruok srvr stat wchc wchp wchs'
/** The commands of the AdminServer that only read. */
const COMMANDS = 'configuration connections dump environment initial_configuration monitor system_properties snapshot'
const DIRECTORIES = '/etc /home /root /run /srv /tmp /var /opt/zookeeper/conf/ /opt/zookeeper/logs/'

export type Channel = 'files' | 'processes' | 'four-letter commands' | 'AdminServer'

/** Returns the channels through which the login reads any of `texts`. They travel on standard input. */
export async function leakingChannels(host: Host, texts: readonly string[]): Promise<readonly Channel[]> {
  await host.must(`id ${USER} || useradd --create-home --uid 4321 ${USER}`)
  const ask = `ask() { timeout 60 bash -c 'exec 3<>/dev/tcp/127.0.0.1/$0 && printf "$1" >&3 && cat <&3' "$@"; }`
  const request = String.raw`GET /commands/$name HTTP/1.0\r\nAuthorization: digest ${USER}:any\r\n\r\n`
  const scripts: Record<Channel, string> = {
    files: `grep -rlsF -D skip -e "$texts" ${DIRECTORIES}`,
    processes: 'cat /proc/[0-9]*/cmdline /proc/[0-9]*/environ >seen; grep -aoF -e "$texts" seen',
    'four-letter commands': `for word in ${WORDS}; do ask 2181 $word; done >seen; grep -aoF -e "$texts" seen`,
    AdminServer: `for name in ${COMMANDS}; do ask 8080 "${request}"; done >seen; grep -aoF -e "$texts" seen`,
  }
  const channels: Channel[] = []
  for (const [channel, script] of Object.entries(scripts)) {
    const line = `texts=$(cat); cd; ${ask}; ${script}; rm -f seen`
    const { stdout } = await host.run(`runuser -u ${USER} -- bash -c "$SCRIPT"`, {
      env: { SCRIPT: line },
      input: texts.join('\n'),
    })
    if (stdout !== '') channels.push(channel as Channel)
  }
  return channels
}
