/** An environment variable. The help of a command lists it if the command has one of its `flags`. */
interface Variable {
  readonly name: string
  readonly description: string
  readonly flags?: readonly string[]
}

export const ENVIRONMENT: readonly Variable[] = [
  {
    name: 'ZKOPS_ENSEMBLE',
    description: 'ensemble in zkops.yaml to use when --ensemble is not passed',
    flags: ['ensemble'],
  },
  { name: 'ZKOPS_CONNECT', description: 'default for --connect; ZKOPS_ENSEMBLE takes precedence' },
  { name: 'ZKOPS_NO_LOCAL', description: 'if set, a command without a target does not use the server of this host' },
  {
    name: 'ZKOPS_PASSWORD',
    description: 'password for --auth-user; --password-file takes precedence',
    flags: ['auth-user'],
  },
  {
    name: 'ZKOPS_HOST_CREDENTIALS',
    description: '1 for --host-credentials, 0 for --no-host-credentials',
    flags: ['host-credentials'],
  },
  {
    name: 'CLIENT_JVMFLAGS',
    description: "TLS and SASL properties as for zkCli.sh, in place of those in a member's java.env",
    flags: ['host-credentials'],
  },
  {
    name: 'ZKOPS_CLIENT',
    description: 'ZooKeeper client for sessions: builtin or native (default: builtin; the canary prefers native)',
    flags: ['auth-user'],
  },
  {
    name: 'ZKOPS_REPLY_LIMIT',
    description: 'maximum size of one reply from a server (default: 256MiB)',
    flags: ['auth-user'],
  },
  {
    name: 'ZKOPS_ADMIN_PASSWORD',
    description: 'password for --admin-auth-user; --admin-password-file takes precedence',
    flags: ['admin-auth-user'],
  },
  { name: 'ZKOPS_SUDO_PASSWORD', description: 'password for sudo; --sudo-password-file takes precedence' },
  {
    name: 'KRB5_CONFIG, KRB5CCNAME',
    description: 'Kerberos configuration file and ticket cache for --jaas',
  },
  {
    name: 'ZKOPS_MAINTENANCE_DIR',
    description: 'directory of shared maintenance windows from before 0.9.0 (default: /var/lib/zkops-maintenance)',
    flags: ['shared', 'splay'],
  },
  { name: 'ZKOPS_BACKUP_IDENTITY', description: 'default for --identity', flags: ['identity'] },
  {
    name: 'AWS_ENDPOINT_URL',
    description: 'default for --s3-endpoint; the other AWS_* variables apply too',
    flags: ['s3-endpoint'],
  },
  {
    name: 'ZKOPS_S3_ADDRESSING_STYLE',
    description: 'how a custom S3 endpoint names the bucket: path (default) or virtual',
    flags: ['s3-endpoint'],
  },
  { name: 'ZKOPS_ARCHIVE_LIMIT', description: 'maximum extracted size of an archive (default: 64GiB)' },
  { name: 'ZKOPS_LOG_LEVEL', description: 'default for --log-level' },
  { name: 'NO_COLOR, FORCE_COLOR', description: 'disable or force colored output' },
  { name: 'COLUMNS', description: 'output width, also in a pipe' },
  {
    name: 'ZOOKEEPER_HOME',
    description: 'extracted ZooKeeper distribution that sandboxes run',
    flags: ['zookeeper-home', 'keep-data'],
  },
  { name: 'JAVA_HOME', description: 'Java installation that runs sandbox servers', flags: ['zookeeper-home'] },
  {
    name: 'ZKOPS_CACHE',
    description: 'directory of installed releases (default: zkops in XDG_CACHE_HOME or ~/.cache)',
    flags: ['zookeeper-home'],
  },
  {
    name: 'XDG_CONFIG_HOME',
    description: 'base directory of zkops/zkops.yaml and zkops/templates (default: ~/.config)',
    flags: ['inventory', 'eject', 'profile'],
  },
  {
    name: 'XDG_STATE_HOME',
    description: 'base directory of journals, health check state and sandboxes, under zkops/ (default: ~/.local/state)',
    flags: ['journal', 'state', 'strict', 'settle', 'zookeeper-home'],
  },
]

/** Returns the variables specific to a command with these flags, excluding those that all commands read. */
export function environmentOf(flags: readonly string[]): readonly Variable[] {
  return ENVIRONMENT.filter((variable) => variable.flags?.some((flag) => flags.includes(flag)) === true)
}
