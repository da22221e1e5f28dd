/* Applies --sudo to the `exec` of an inventory, with the result that an address gets. Pure. */

const USES_SUDO = /(^|[\s/'"])(sudo|doas)\s/
/** Options, with a value for those that take one, and then only the destination. */
const SSH_WITHOUT_COMMAND =
  /^(\S*\/)?ssh( +-\w*[BbcDEeFIiJLlmOoPpQRSWw] +('[^']*'|"[^"]*"|[^\s'"])+| +-\S+)* +[^\s-]\S*$/
const LOCAL_PROGRAM = /^(\S*\/)?((ba|da)?sh -c|(docker|podman|nerdctl|kubectl|oc) )/
const KUBECTL = /^(\S*\/)?(kubectl|oc) /
const AS_OTHER_USER = /(sudo|doas)( +-\w+)* +(-\w*u|--user)/

export const runsAsRoot = (exec: string): boolean => USES_SUDO.test(exec) && !AS_OTHER_USER.test(exec)

/** Such a command runs as the container's user, also under sudo. */
export const entersPod = (exec: string): boolean => KUBECTL.test(exec)

/** The same command if it has sudo already. Undefined if it is unknown where sudo belongs. */
export function execWithSudo(exec: string): string | undefined {
  if (USES_SUDO.test(exec)) return exec
  if (SSH_WITHOUT_COMMAND.test(exec) && !exec.includes('{command}')) return `${exec} sudo -n sh -c {command}`
  return LOCAL_PROGRAM.test(exec) ? `sudo -n ${exec}` : undefined
}

/** Whether --sudo is accepted for these members, and gives more rights on one of their hosts. */
export function gainsFromSudo(servers: readonly { readonly exec: string | null }[]): boolean {
  const commands = servers.flatMap(({ exec }) => exec ?? [])
  const isAccepted = commands.every((exec) => execWithSudo(exec) !== undefined)
  return isAccepted && commands.some((exec) => execWithSudo(exec) !== exec)
}
