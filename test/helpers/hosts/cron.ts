/* Debian's cron on a test host. A script stands in for the mail transfer agent. */
import type { Host } from './host.ts'
import { until } from './until.ts'

const MAILBOX = '/tmp/mail'

export async function installSendmail(host: Host): Promise<void> {
  await host.must('rm -f /usr/sbin/sendmail')
  await host.write('/usr/sbin/sendmail', `#!/bin/sh\ncat >>${MAILBOX}\n`)
  await host.must('chmod 755 /usr/sbin/sendmail')
}

/** Runs cron with a clock that is two seconds before this file of /etc/cron.d is due. Returns the mail that cron sent. */
export async function runCron(host: Host, name: string): Promise<string> {
  const [, minute, hour] = /^(\d*)[\d*/-]* (\d*)\*? \* \* \* /m.exec(await host.read(`/etc/cron.d/${name}`))!
  const start = new Date(Date.UTC(2027, 0, 2, Number(hour), Number(minute), -2))
  const clock = start.toISOString().slice(0, 19).replace('T', ' ')
  await host.must(`install -m 666 /dev/null ${MAILBOX}; rm -f /run/crond.pid`)
  // sendmail runs as the job's user, and must be able to open the shared memory of faketime.
  const cron = host.spawn(`exec faketime -f '@${clock}' sh -c 'chmod 666 /dev/shm/*faketime*; cron -f; true'`)
  // The kernel adds the page faults of a child to field 11 when its parent has waited for it.
  const done = `p=$(grep . /run/crond.pid) && [ "$(cut -d' ' -f11 /proc/$p/stat)" != 0 ] && ! pgrep -P "$p"`
  await until(
    async () => `cron has run ${name}: ${cron.output()}`,
    async () => (await host.run(done)).exitCode === 0,
  )
  await host.must('kill "$(cat /run/crond.pid)"')
  await cron.result
  return host.read(MAILBOX)
}
