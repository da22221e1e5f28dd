import { type Advice, refine } from './advice.ts'

export const MEMORY_ADVICE: readonly Advice[] = refine(
  ['diagnose.out-of-memory', 'data.heap', 'diagnose.thread-limit'],
  [
    {
      variant: 'threads-forbidden',
      code: 'diagnose.thread-limit',
      when: /pthread_create failed \(EPERM\)/,
      phrase: 'was not permitted to create a thread (EPERM)',
      remedy:
        'Upgrade Docker, runc and libseccomp on the host: old seccomp profiles reject the clone3 call of newer images. An image with an older base system also works. Memory is not the problem.',
    },
    {
      variant: 'threads',
      code: 'diagnose.thread-limit',
      when: /unable to create (?:new )?native thread|pthread_create failed|Cannot create [\w ]*thread/i,
      phrase: 'could not create a thread',
      remedy:
        'Check the process limit (ulimit -u, TasksMax, the pids limit of the container), free memory outside the heap, and in a container the seccomp profile. A larger heap does not help.',
    },
    {
      variant: 'direct-buffers',
      code: 'diagnose.out-of-memory',
      when: /direct (?:buffer )?memory|Direct buffer memory|OutOfDirectMemory/,
      phrase: 'ran out of direct buffer memory',
      remedy:
        'Raise -XX:MaxDirectMemorySize, and look for many connections or clients that read large replies slowly. The heap is not full.',
    },
    {
      variant: 'metaspace',
      code: 'diagnose.out-of-memory',
      when: /Metaspace|Compressed class space|PermGen/,
      phrase: 'ran out of space for classes (metaspace)',
      remedy:
        'Raise or remove -XX:MaxMetaspaceSize, and check for a Java agent that leaks classes. The heap is not full.',
    },
    {
      variant: 'native',
      code: 'diagnose.out-of-memory',
      when: /insufficient memory for the Java|Native memory allocation|Cannot allocate memory|reserve enough space|Map failed|Out of swap/,
      phrase: 'could not get memory from the operating system',
      remedy:
        'Free memory on the host, raise the memory limit of the container, or lower -Xms and -Xmx. A larger heap makes this worse.',
    },
    {
      variant: 'election-port',
      code: 'diagnose.out-of-memory',
      when: /at \S*QuorumCnxManager\S*\.(?:handle|receive)Connection/,
      phrase: 'ran out of memory while reading from the election port',
      remedy: 'Keep scanners and clients away from the election port: old releases take their bytes for a length.',
    },
  ],
)
