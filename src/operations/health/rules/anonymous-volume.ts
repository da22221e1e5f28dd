import { memberKey } from '../../../ensemble/overview.ts'
import { whileStopped } from '../../../support/advice.ts'
import { rule } from '../rule.ts'

/** If nothing is mounted on an image's VOLUME, Docker, Podman and containerd create a volume with a random name. */
const ANONYMOUS = /\/[0-9a-f]{64}\/_data$|\/volumes\/[0-9a-f]{64}$/

export const anonymousVolume = rule(
  {
    code: 'health.anonymous-volume',
    summary: 'Data or transaction logs are on an anonymous container volume.',
    cause:
      'The image declares a volume, and the deployment mounts nothing there. The official image has two: /data and /datalog.',
    evidence: 'The directory and the path of its volume.',
    remedy: `Do not remove the container yet. ${whileStopped('mount a named volume with a copy of the directory')}`,
    source: 'the mounts of the server process, with exec or --local',
    perMember: true,
  },
  function* (view) {
    for (const member of view.members) {
      for (const { directory, mountRoot = '' } of view.local.get(memberKey(member))?.disks ?? []) {
        if (!ANONYMOUS.test(mountRoot)) continue
        const message = `${directory} is on an anonymous volume: a new container starts without its files`
        yield { severity: 'warning', member, message, evidence: { directory, volume: mountRoot } }
      }
    }
  },
)
