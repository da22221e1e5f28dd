import { example, ZkopsCommand } from '../../cli/base-command.ts'
import { ACL_ONLY } from '../../cli/flags/browse.ts'
import { liveContext, ZNODE, ZNODE_FLAGS } from '../../cli/flags/live.ts'
import { printable } from '../../render/common/style.ts'
import { treeStateJson, type ZnodeStatJson, znodeJson } from '../../render/znode/json.ts'
import { aclText, statText } from '../../render/znode/text.ts'
import { call } from '../../support/shell-words.ts'
import { znodeAt } from '../../znodes/listing.ts'
import { withLiveTree } from '../../znodes/live/source.ts'

export default class ZnodeStat extends ZkopsCommand {
  static override summary = 'Show the stat and ACL of a znode on a running ensemble.'
  static override description =
    'Print the fields of the zkCli stat command, the znode\'s kind and its ACL. The ACL is null without permission to read it; a superuser (--auth-user super) always has permission. Read-only.\n\nServers report container and TTL znodes as persistent. To distinguish null from empty data, use "zkops znode get".'
  static override examples = [
    example('Show the stat of a znode.', '/app/config'),
    example('Query one address, and print JSON.', '/app/config -c zk1 --json'),
  ]
  static override related = ['znode ls', 'znode get', 'znode tree', 'znode watch']
  static override args = { znode: ZNODE }
  static override flags = { ...ACL_ONLY, ...ZNODE_FLAGS }

  async run(): Promise<ZnodeStatJson> {
    const { args, flags } = await this.parse(ZnodeStat)
    const path = args.znode
    const walk = { path, sync: flags.sync }
    return withLiveTree(await this.target(flags), liveContext(this.signal), walk, async (source) => {
      const znode = await znodeAt(source, path)
      this.print(flags['acl-only'] ? aclText(znode, source) : statText(znode, source, this.stdoutTerminal.style))
      if (!this.jsonEnabled()) this.reportAfterOutput(source.findings)
      if (znode.type === 'ephemeral' && !flags['acl-only'] && !this.jsonEnabled()) {
        const command = call('zkops', 'ensemble', 'sessions', '--path', path)
        this.note(printable(this.advice(`To find its client, run: ${command}`)))
      }
      return { ...znodeJson(znode, source), ...treeStateJson(source) }
    })
  }
}
