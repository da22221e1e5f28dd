/* The fields of Kubernetes objects that zkops reads. */

export interface Cause {
  readonly reason?: string
  readonly message?: string
}

export type Condition = Cause & {
  readonly type: string
  readonly status: string
  readonly lastTransitionTime?: string
}

export type Termination = Cause & {
  readonly exitCode?: number
  readonly startedAt?: string
  readonly finishedAt?: string
}

export interface ContainerStatus {
  readonly name: string
  readonly ready?: boolean
  readonly restartCount?: number
  readonly state?: {
    readonly running?: { readonly startedAt?: string }
    readonly waiting?: Cause
    readonly terminated?: Termination
  }
  readonly lastState?: { readonly terminated?: Termination }
}

/** An entry of `managedFields`, which also lists the fields. */
export interface FieldOwner {
  readonly manager?: string
  readonly operation?: string
  readonly subresource?: string
  /** That of the manager's last change. */
  readonly time?: string
}

export interface Metadata {
  readonly name?: string
  readonly namespace?: string
  readonly uid?: string
  readonly deletionTimestamp?: string
  readonly annotations?: Readonly<Record<string, string>>
  readonly labels?: Readonly<Record<string, string>>
  readonly generation?: number
  readonly managedFields?: readonly FieldOwner[]
  readonly ownerReferences?: readonly { readonly apiVersion?: string; readonly kind: string; readonly name: string }[]
}

/** Names a ConfigMap or a Secret. */
export interface Reference {
  readonly name?: string | undefined
  readonly optional?: boolean
}

export interface Source {
  readonly configMap?: Reference | undefined
  readonly secret?: Reference | undefined
}

export interface Volume {
  readonly name: string
  readonly persistentVolumeClaim?: { readonly claimName: string }
  readonly configMap?: Reference
  readonly secret?: { readonly secretName?: string; readonly optional?: boolean }
  readonly projected?: { readonly sources?: readonly Source[] }
}

export interface Probe {
  readonly initialDelaySeconds?: number
  readonly periodSeconds?: number
  readonly timeoutSeconds?: number
  readonly successThreshold?: number
}

export interface PodContainer {
  readonly name: string
  readonly image?: string
  readonly command?: readonly string[]
  readonly env?: readonly {
    readonly name: string
    readonly value?: string
    readonly valueFrom?: { readonly configMapKeyRef?: Reference; readonly secretKeyRef?: Reference }
  }[]
  readonly envFrom?: readonly { readonly configMapRef?: Reference; readonly secretRef?: Reference }[]
  readonly ports?: readonly { readonly containerPort: number }[]
  readonly startupProbe?: Probe
  readonly readinessProbe?: Probe
  readonly volumeMounts?: readonly { readonly name: string; readonly mountPath: string }[]
}

export interface Pod {
  readonly metadata?: Metadata
  readonly spec?: {
    readonly nodeName?: string
    readonly containers?: readonly PodContainer[]
    readonly initContainers?: readonly PodContainer[]
    readonly volumes?: readonly Volume[]
  }
  readonly status?: Cause & {
    readonly phase?: string
    readonly conditions?: readonly Condition[]
    readonly containerStatuses?: readonly ContainerStatus[]
    readonly initContainerStatuses?: readonly ContainerStatus[]
  }
}

export interface StatefulSet {
  readonly metadata?: Metadata
  readonly spec?: {
    readonly replicas?: number
    readonly serviceName?: string
    readonly ordinals?: { readonly start?: number }
    readonly podManagementPolicy?: string
    readonly updateStrategy?: { readonly type?: string; readonly rollingUpdate?: { readonly partition?: number } }
    readonly template?: Pod
  }
  readonly status?: {
    readonly observedGeneration?: number
    readonly currentRevision?: string
    readonly updateRevision?: string
    /** The number of pods that have `currentRevision`. */
    readonly currentReplicas?: number
  }
}

export interface KubernetesNode {
  readonly metadata?: Metadata
  readonly status?: { readonly conditions?: readonly Condition[] }
}

/** Each component of Kubernetes sets only some of the times. */
export interface KubernetesEvent extends Cause {
  readonly involvedObject?: { readonly uid?: string }
  readonly lastTimestamp?: string | null
  readonly eventTime?: string | null
  readonly series?: { readonly lastObservedTime?: string }
}

export interface EndpointSlice {
  readonly metadata?: Metadata
  readonly endpoints?:
    | readonly { readonly targetRef?: Reference; readonly conditions?: { readonly ready?: boolean } }[]
    | null
}

/** The output of `kubectl config view --minify`. */
export interface KubeConfig {
  readonly clusters?: readonly { readonly cluster?: { readonly server?: string } }[]
  readonly contexts?: readonly { readonly name?: string; readonly context?: { readonly namespace?: string } }[]
}
