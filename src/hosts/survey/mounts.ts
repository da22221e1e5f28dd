/*
 * The mounts in a survey, one per line: "POINT OPTION SUPERBLOCK-OPTION ROOT". They are those of the server if it is
 * running, and otherwise those of exec.
 */
import { unescapeOctal } from '../../io/mounts.ts'

export interface Mount {
  /** The mount point without a trailing slash, which makes it empty for the root directory. */
  readonly point: string
  readonly readOnly: boolean
  /** A read-only bind mount of exec, such as a sidecar's. The server may still write through its own mount. */
  readonly isView: boolean
  /** The source directory within the mounted file system. */
  readonly root: string | undefined
}

export function parseMount(line: string, { isServerMount }: { readonly isServerMount: boolean }): Mount {
  const [point = '', ...options] = line.split(' ')
  const [mountOption, superblockOption, root] = options
  const isView = !isServerMount && mountOption === 'ro' && superblockOption === 'rw'
  return { point: unescapeOctal(point).replace(/\/$/, ''), readOnly: options.includes('ro'), isView, root }
}

export type VolumeKind = 'anonymous' | 'empty-dir'

/** If nothing is mounted on an image's VOLUME, Docker, Podman and containerd create a volume with a random name. */
const ANONYMOUS_VOLUME = /\/[0-9a-f]{64}\/_data$|\/volumes\/[0-9a-f]{64}$/

/** Recognizes a volume that ends with its container or pod, by the source directory of its mount. */
export function volumeKindOf(root: string): VolumeKind | undefined {
  if (root.includes('/kubernetes.io~empty-dir/')) return 'empty-dir'
  return ANONYMOUS_VOLUME.test(root) ? 'anonymous' : undefined
}

/** The kernel marks a bind mount whose source has lost its name, as after an editor has replaced the file. */
export const isDetached = (mount: Mount | undefined): boolean => mount?.root?.endsWith('//deleted') ?? false
