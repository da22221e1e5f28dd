/** The flags that select an ensemble whose members can be reached. */
export interface Selector {
  readonly inventory?: string | undefined
  readonly ensemble?: string | undefined
  readonly connect?: string | undefined
  readonly sudo?: boolean | undefined
}

export function selectorOf({ inventory, ensemble, connect, sudo }: Selector): Selector {
  return { inventory, ensemble, connect, sudo }
}
