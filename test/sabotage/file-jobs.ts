/* The jobs that change local files. They run in the directory of the commands' examples. */

export interface FileJob {
  readonly args: string
  /** A command that runs first. */
  readonly after?: string
  /** Limits a job that repeats the same steps for many files. */
  readonly maxSteps?: number
}

const REPAIR = 'data repair broken --remedy log.header-short --execute'
const MEMBERS = '--server 11=zk11 12=zk12 13=zk13 --from conf/zoo.cfg'

export const FILE_JOBS: readonly FileJob[] = [
  { args: 'backup create members/2 --repo repository' },
  { args: 'backup expire --repo backups --keep-for 1s --execute', after: 'backup create version-2 --repo backups' },
  { args: 'backup restore --repo backups --output restored --execute' },
  { args: 'config convert members --to dynamic --output converted --execute' },
  { args: 'config fmt conf/zoo.cfg --execute' },
  { args: 'config generate --profile dev --server zk1 --output generated --execute' },
  { args: 'config inventory init --config members --ensemble staging --execute' },
  {
    args: 'config joiner --id 4 --server zk4.example.org:2888:3888;2181 --from conf/zoo.cfg --output joiner --execute',
  },
  { args: 'config templates --eject templates --execute', maxSteps: 6 },
  { args: 'data init new-member --myid 1 --role first --execute' },
  { args: 'data purge members/2 --keep 1 --execute' },
  { args: REPAIR },
  { args: 'data seed unseeded --zookeeper 3.8 --execute' },
  { args: 'data undo broken --execute', after: REPAIR },
  { args: 'epoch repair members/1 --execute' },
  { args: 'log chop version-2 --to-zxid 0x190 --output chopped --execute' },
  { args: 'log patch damaged/log.1 --from version-2 --output patched --execute' },
  { args: 'log salvage damaged/log.1 --output salvaged --execute' },
  { args: `recover apply members/2 ${MEMBERS} --output recovered --execute --confirm recovered` },
  { args: 'snapshot build version-2 --at 0x190 --myid 1 --output restored --execute' },
  { args: 'snapshot convert version-2/snapshot.184 --keep /app --output converted --execute' },
  {
    args: 'snapshot salvage damaged/snapshot.184 --from backup/snapshot.49 --logs version-2 --output salvaged --execute',
  },
]
