/* Damages one file of a test host, and restores it. */
import type { Layout } from '../deployments/model.ts'
import type { Heal, Host } from '../host.ts'
import { serverPid } from './real-start.ts'
import { unitFiles } from './traced-files.ts'

export const DAMAGES = ['delete', 'empty', 'corrupt', 'lock'] as const
export type Damage = (typeof DAMAGES)[number]

/** Hosts see the machine's JDK through a read-only mount. This replaces it with a copy in the host's memory. */
export const OWN_JAVA = 'cp -a /opt/java /opt/own-java && umount /opt/java && mv -T /opt/own-java /opt/java'

/** The writes to a host's root and to its tmpfs mounts stay in its memory. Every other mount is the machine's. */
const REQUIRE_OWN_FILE = `case $(findmnt -n -o FSTYPE,FSROOT -T "$FILE" | tr -s ' ') in
  'overlay /' | 'tmpfs /') ;;
  *) echo "$FILE belongs to the machine" >&2; exit 1 ;;
esac`

const SAVED = '/root/undamaged'
const REPLACE_WITH_SAVED = `cp -a ${SAVED} "$FILE.new"; mv "$FILE.new" "$FILE"`

const COMMANDS: Readonly<Record<Damage, string>> = {
  delete: 'rm "$FILE"',
  empty: ': >"$FILE"',
  corrupt: 'dd of="$FILE" bs=64K oflag=seek_bytes seek="$OFFSET" conv=notrunc status=none',
  lock: 'chown root: "$FILE"; chmod 000 "$FILE"',
}

/**
 * Content is changed in place, unless the server has the file open or mapped. Such a file is replaced first, as a package
 * manager would do, so that the damage concerns only the next start. A change of a unit is followed by a reload.
 */
export async function damageFile(
  host: Host,
  layout: Layout,
  { file, damage, random }: { readonly file: string; readonly damage: Damage; readonly random: () => number },
): Promise<Heal> {
  const reload = (await unitFiles(host, layout)).includes(file) ? 'systemctl daemon-reload' : ''
  const size = Number(await host.must('stat -c %s "$FILE"', { env: { FILE: file } }))
  const { offset, bytes } = corruptionOf(size, random)
  const env = { FILE: file, OFFSET: String(offset) }
  const isInUse = `{ cat /proc/$pid/maps; ls -l /proc/$pid/fd; } 2>/dev/null | grep -qF "$FILE"`
  const changesContent = damage === 'empty' || damage === 'corrupt'
  await host.must(
    `set -e
    ${REQUIRE_OWN_FILE}
    cp -a "$FILE" ${SAVED}
    pid=$(${serverPid(layout)})
    if ${changesContent} && ${isInUse}; then ${REPLACE_WITH_SAVED}; fi
    ${COMMANDS[damage]}
    ${reload}`,
    { env, input: bytes },
  )
  return async () => void (await host.must(`set -e; ${REPLACE_WITH_SAVED}; rm ${SAVED}; ${reload}`, { env }))
}

/** Random bytes for a tenth of the file. */
function corruptionOf(size: number, random: () => number): { offset: number; bytes: Uint8Array } {
  const length = Math.max(1, Math.ceil(size / 10))
  const offset = Math.floor(random() * Math.max(0, size - length))
  const bytes = new Uint8Array(length)
  for (let i = 0; i < length; i++) bytes[i] = Math.floor(random() * 256)
  return { offset, bytes }
}
