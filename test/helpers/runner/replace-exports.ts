import { beforeAll, vi } from 'vitest'

/**
 * Replaces functions of a source module with mocks while the tests of a file run. Unlike `vi.mock`, this leaves nothing
 * behind, so the file can share a worker with others.
 */
export function replaceExports(module, replacements) {
  beforeAll(() => {
    const mocks = Object.entries(replacements).map(([name, replacement]) =>
      vi.spyOn(module, name).mockImplementation(replacement),
    )
    return () => {
      for (const mock of mocks) mock.mockRestore()
    }
  })
}
