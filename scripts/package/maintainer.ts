/* The Maintainer field of the Debian package, from the variables that Debian's own tools use. */
import { PackagingError } from './runtime.ts'

/** The field is mandatory, and this reserved domain receives no mail. */
export const NO_MAINTAINER = 'Local build <nobody@zkops.invalid>'

/** DEBEMAIL is an address or "NAME <ADDRESS>", and DEBFULLNAME overrides the name. */
export function maintainerFrom({ DEBEMAIL, DEBFULLNAME }: NodeJS.ProcessEnv): string {
  if (!DEBEMAIL) return NO_MAINTAINER
  const [, name, address = DEBEMAIL] = /^(.*?) *<(.*)>$/.exec(DEBEMAIL) ?? []
  const maintainer = `${DEBFULLNAME || name || 'zkops maintainers'} <${address}>`
  if (!/^[^<>\n]+ <[^\s<>@]+@[^\s<>@]+>$/.test(maintainer)) {
    throw new PackagingError(`invalid maintainer "${maintainer}": set DEBFULLNAME to a name and DEBEMAIL to an address`)
  }
  return maintainer
}
