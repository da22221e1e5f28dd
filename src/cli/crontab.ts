/* The crontab that the help shows. Cron has no line continuation, so these lines are never wrapped. */

/** Cron's own PATH lacks /usr/local/bin, where npm installs zkops and often node. */
const PATH = 'PATH=/usr/local/bin:/usr/bin:/bin'
const HOSTS = 'zk1:2181,zk2:2181,zk3:2181'

const entry = (hosts: string): string =>
  `*/5 * * * * zkops health check --connect ${hosts} --state ~/.zk-cron --changes`

export const CRONTAB: readonly string[] = [PATH, entry(HOSTS)]

/** A variant of the crontab that fits in 80 columns. */
export const NARROW_CRONTAB: readonly string[] = [PATH, `ZK=${HOSTS}`, entry('$ZK')]
