const IN_FLIGHT = 100

/** Yields each item with its result, in order, while up to `inFlight` later requests are outstanding. */
export async function* pipelined<T, R>(
  items: Iterable<T> | AsyncIterable<T>,
  request: (item: T) => Promise<R>,
  inFlight = IN_FLIGHT,
): AsyncGenerator<readonly [T, R]> {
  const pending: Promise<readonly [T, R]>[] = []
  for await (const item of items) {
    const result = request(item).then((value) => [item, value] as const)
    // A failure is thrown when its item is reached, or dropped if the consumer has stopped.
    result.catch(() => {})
    pending.push(result)
    if (pending.length === inFlight) yield pending.shift()!
  }
  yield* pending
}
