# One object of each kind that kube-apiserver can store. The server adds FlowSchemas, Leases and a few others itself.
apiVersion: v1
kind: List
items:
  - { apiVersion: v1, kind: Namespace, metadata: { name: all, labels: { "yes": "no", "1": "1.10" } } }
  - {
      apiVersion: v1,
      kind: ServiceAccount,
      metadata: { name: default, namespace: all },
      automountServiceAccountToken: false,
    }
  - apiVersion: v1
    kind: ConfigMap
    metadata: { name: one, namespace: all, finalizers: [example.com/hold] }
    immutable: false
    data:
      {
        empty: "",
        lines: "a\n\tb \n",
        __proto__: x,
        marks: "é\u202e\u001b[2J\U0001F600",
        octal: "0755",
        date: "2026-01-01",
      }
    binaryData: { bytes: AP8= }
  - {
      apiVersion: v1,
      kind: Secret,
      metadata: { name: one, namespace: all },
      stringData: { password: hunter2, empty: "" },
    }
  - apiVersion: v1
    kind: Pod
    metadata: { name: one, namespace: all }
    spec:
      nodeName: one
      terminationGracePeriodSeconds: 0
      securityContext: { runAsUser: 0, supplementalGroups: [0, 7] }
      tolerations: [{ key: a, operator: Exists, effect: NoExecute, tolerationSeconds: -9007199254740993 }]
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - { weight: 1, podAffinityTerm: { topologyKey: zone, labelSelector: {} } }
      volumes:
        - { name: a, emptyDir: {} }
        - { name: b, configMap: { name: one, optional: false, items: [{ key: lines, path: l, mode: 0 }] } }
        - {
            name: c,
            projected:
              {
                sources:
                  [
                    {
                      downwardAPI:
                        {
                          items:
                            [{ path: m, resourceFieldRef: { containerName: app, resource: limits.memory } }],
                        },
                    },
                  ],
              },
          }
      containers:
        - name: app
          image: app
          args: ["", "-v"]
          env: [{ name: A }, { name: B, valueFrom: { secretKeyRef: { name: one, key: password } } }]
          ports: [{ name: http, containerPort: 80 }]
          resources: { limits: { cpu: 1500m, memory: 1Gi } }
          livenessProbe: { httpGet: { port: http } }
          readinessProbe: { tcpSocket: { port: 80 } }
          startupProbe: { grpc: { port: 9 } }
  - {
      apiVersion: v1,
      kind: PodTemplate,
      metadata: { name: one, namespace: all },
      template:
        &pod { metadata: { labels: { app: one } }, spec: { containers: [{ name: app, image: app }] } },
    }
  - {
      apiVersion: v1,
      kind: ReplicationController,
      metadata: { name: one, namespace: all },
      spec: { template: *pod },
    }
  - {
      apiVersion: v1,
      kind: Service,
      metadata: { name: one, namespace: all },
      spec: { type: NodePort, ports: [{ port: 80, targetPort: http }] },
    }
  - { apiVersion: v1, kind: Service, metadata: { name: headless, namespace: all }, spec: { clusterIP: None } }
  - {
      apiVersion: v1,
      kind: Endpoints,
      metadata: { name: one, namespace: all },
      subsets: [{ addresses: [{ ip: 192.0.2.1 }], ports: [{ port: 80 }] }],
    }
  - {
      apiVersion: v1,
      kind: LimitRange,
      metadata: { name: one, namespace: all },
      spec: { limits: [{ type: PersistentVolumeClaim, max: { storage: 1Ti } }] },
    }
  - {
      apiVersion: v1,
      kind: ResourceQuota,
      metadata: { name: one, namespace: default },
      spec: { hard: { pods: 10 } },
    }
  - {
      apiVersion: v1,
      kind: Node,
      metadata: { name: one },
      spec:
        { podCIDR: 192.0.2.0/24, taints: [{ key: a, effect: NoExecute, timeAdded: "2026-01-01T00:00:00Z" }] },
    }
  - apiVersion: v1
    kind: PersistentVolume
    metadata: { name: one }
    spec:
      {
        capacity: { storage: 1Gi },
        accessModes: [ReadWriteOnce],
        csi: { driver: example.com, volumeHandle: v },
        claimRef: { namespace: all, name: one },
      }
  - {
      apiVersion: v1,
      kind: PersistentVolumeClaim,
      metadata: { name: one, namespace: all },
      spec: { storageClassName: "", accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } },
    }
  - apiVersion: v1
    kind: Event
    metadata: { name: one, namespace: all }
    involvedObject: { kind: Pod, namespace: all, name: one }
    eventTime: "2026-01-01T00:00:00.000120Z"
    reason: Started
    action: Start
    reportingComponent: example.com/test
    reportingInstance: test
  - {
      apiVersion: apps/v1,
      kind: Deployment,
      metadata: { name: one, namespace: all },
      spec: { replicas: 0, selector: &selector { matchLabels: { app: one } }, template: *pod },
    }
  - {
      apiVersion: apps/v1,
      kind: ReplicaSet,
      metadata: { name: one, namespace: all },
      spec: { selector: *selector, template: *pod },
    }
  - {
      apiVersion: apps/v1,
      kind: DaemonSet,
      metadata: { name: one, namespace: all },
      spec: { selector: *selector, template: *pod },
    }
  - apiVersion: apps/v1
    kind: StatefulSet
    metadata: { name: one, namespace: all }
    spec:
      selector: *selector
      template: *pod
      volumeClaimTemplates:
        [
          {
            metadata: { name: data },
            spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } },
          },
        ]
  - {
      apiVersion: apps/v1,
      kind: ControllerRevision,
      metadata: { name: one, namespace: all },
      revision: 1,
      data: { spec: { a: [1, null] } },
    }
  - {
      apiVersion: batch/v1,
      kind: Job,
      metadata: { name: one, namespace: all },
      spec: &job { template: { spec: { restartPolicy: Never, containers: [{ name: app, image: app }] } } },
    }
  - {
      apiVersion: batch/v1,
      kind: CronJob,
      metadata: { name: one, namespace: all },
      spec: { schedule: "* * * * *", jobTemplate: { spec: *job } },
    }
  - apiVersion: autoscaling/v2
    kind: HorizontalPodAutoscaler
    metadata: { name: one, namespace: all }
    spec:
      {
        maxReplicas: 3,
        scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: one },
        metrics:
          [{ type: Pods, pods: { metric: { name: m }, target: { type: AverageValue, averageValue: 1k } } }],
      }
  - {
      apiVersion: policy/v1,
      kind: PodDisruptionBudget,
      metadata: { name: one, namespace: all },
      spec: { maxUnavailable: 0, selector: *selector },
    }
  - {
      apiVersion: discovery.k8s.io/v1,
      kind: EndpointSlice,
      metadata: { name: one, namespace: all },
      addressType: IPv4,
      endpoints: [{ addresses: [192.0.2.1], conditions: { ready: false } }],
    }
  - {
      apiVersion: coordination.k8s.io/v1,
      kind: Lease,
      metadata: { name: one, namespace: all },
      spec: { renewTime: "2026-01-01T00:00:00.500000Z" },
    }
  - {
      apiVersion: coordination.k8s.io/v1beta1,
      kind: LeaseCandidate,
      metadata: { name: one, namespace: all },
      spec:
        { leaseName: one, binaryVersion: 1.0.0, emulationVersion: 1.0.0, strategy: OldestEmulationVersion },
    }
  - {
      apiVersion: networking.k8s.io/v1,
      kind: Ingress,
      metadata: { name: one, namespace: all },
      spec:
        {
          rules:
            [
              {
                http:
                  {
                    paths:
                      [
                        {
                          path: /,
                          pathType: Prefix,
                          backend: { service: { name: one, port: { number: 80 } } },
                        },
                      ],
                  },
              },
            ],
        },
    }
  - {
      apiVersion: networking.k8s.io/v1,
      kind: IngressClass,
      metadata: { name: one },
      spec: { controller: example.com/one },
    }
  - {
      apiVersion: networking.k8s.io/v1,
      kind: NetworkPolicy,
      metadata: { name: one, namespace: all },
      spec: { podSelector: {}, ingress: [{}] },
    }
  - {
      apiVersion: node.k8s.io/v1,
      kind: RuntimeClass,
      metadata: { name: one },
      handler: runc,
      overhead: { podFixed: { cpu: 1m } },
    }
  - { apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: { name: one }, value: -5 }
  - {
      apiVersion: rbac.authorization.k8s.io/v1,
      kind: Role,
      metadata: { name: one, namespace: all },
      rules: [{ apiGroups: [""], resources: [pods], verbs: [get] }],
    }
  - {
      apiVersion: rbac.authorization.k8s.io/v1,
      kind: RoleBinding,
      metadata: { name: one, namespace: all },
      roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: one },
      subjects: [{ kind: ServiceAccount, name: default }],
    }
  - {
      apiVersion: storage.k8s.io/v1,
      kind: StorageClass,
      metadata: { name: one },
      provisioner: example.com/one,
      parameters: { a: b },
    }
  - { apiVersion: storage.k8s.io/v1, kind: CSIDriver, metadata: { name: example.com }, spec: {} }
  - {
      apiVersion: storage.k8s.io/v1,
      kind: CSINode,
      metadata: { name: one },
      spec: { drivers: [{ name: example.com, nodeID: one, allocatable: { count: 0 } }] },
    }
  - {
      apiVersion: storage.k8s.io/v1,
      kind: CSIStorageCapacity,
      metadata: { name: one, namespace: all },
      storageClassName: one,
      capacity: 1Ti,
    }
  - {
      apiVersion: storage.k8s.io/v1,
      kind: VolumeAttachment,
      metadata: { name: one },
      spec: { attacher: example.com, nodeName: one, source: { persistentVolumeName: one } },
    }
  - {
      apiVersion: storage.k8s.io/v1,
      kind: VolumeAttributesClass,
      metadata: { name: one },
      driverName: example.com,
      parameters: { iops: "1" },
    }
  - {
      apiVersion: storagemigration.k8s.io/v1alpha1,
      kind: StorageVersionMigration,
      metadata: { name: one },
      spec: { resource: { version: v1, resource: secrets } },
    }
  - {
      apiVersion: resource.k8s.io/v1,
      kind: DeviceClass,
      metadata: { name: one },
      spec: { config: [{ opaque: { driver: example.com, parameters: { a: 1.5 } } }] },
    }
  - {
      apiVersion: resource.k8s.io/v1,
      kind: ResourceClaim,
      metadata: { name: one, namespace: all },
      spec: &claim { devices: { requests: [{ name: a, exactly: { deviceClassName: one } }] } },
    }
  - {
      apiVersion: resource.k8s.io/v1,
      kind: ResourceClaimTemplate,
      metadata: { name: one, namespace: all },
      spec: { spec: *claim },
    }
  - apiVersion: resource.k8s.io/v1
    kind: ResourceSlice
    metadata: { name: one }
    spec:
      {
        driver: example.com,
        nodeName: one,
        pool: { name: one, generation: 0, resourceSliceCount: 1 },
        devices:
          [{ name: a, attributes: { b: { bool: false }, i: { int: 0 } }, capacity: { m: { value: 1Gi } } }],
      }
  - {
      apiVersion: resource.k8s.io/v1alpha3,
      kind: DeviceTaintRule,
      metadata: { name: one },
      spec: { taint: { key: a, effect: NoSchedule } },
    }
  - apiVersion: admissionregistration.k8s.io/v1
    kind: ValidatingWebhookConfiguration
    metadata: { name: one }
    webhooks: &hooks
      - name: one.example.com
        sideEffects: None
        admissionReviewVersions: [v1]
        clientConfig: { service: { namespace: all, name: one } }
        rules:
          [
            &rule {
              apiGroups: [unused.example.com],
              apiVersions: [v1],
              resources: [things],
              operations: [CREATE],
            },
          ]
  - {
      apiVersion: admissionregistration.k8s.io/v1,
      kind: MutatingWebhookConfiguration,
      metadata: { name: one },
      webhooks: *hooks,
    }
  - {
      apiVersion: admissionregistration.k8s.io/v1,
      kind: ValidatingAdmissionPolicy,
      metadata: { name: one },
      spec: { matchConstraints: { resourceRules: [*rule] }, validations: [{ expression: "true" }] },
    }
  - {
      apiVersion: admissionregistration.k8s.io/v1,
      kind: ValidatingAdmissionPolicyBinding,
      metadata: { name: one },
      spec: { policyName: one, validationActions: [Warn] },
    }
  - apiVersion: admissionregistration.k8s.io/v1beta1
    kind: MutatingAdmissionPolicy
    metadata: { name: one }
    spec:
      {
        reinvocationPolicy: Never,
        matchConstraints: { resourceRules: [*rule] },
        mutations:
          [{ patchType: JSONPatch, jsonPatch: { expression: "[JSONPatch{op: 'remove', path: '/a'}]" } }],
      }
  - {
      apiVersion: admissionregistration.k8s.io/v1beta1,
      kind: MutatingAdmissionPolicyBinding,
      metadata: { name: one },
      spec: { policyName: one },
    }
  - apiVersion: apiextensions.k8s.io/v1
    kind: CustomResourceDefinition
    metadata: { name: gateways.example.com }
    spec:
      group: example.com
      scope: Cluster
      names: { plural: gateways, kind: Gateway, shortNames: [gw] }
      conversion:
        {
          strategy: Webhook,
          webhook:
            { conversionReviewVersions: [v1], clientConfig: { service: { namespace: all, name: one } } },
        }
      versions:
        - name: v1
          served: true
          storage: true
          subresources: { status: {} }
          selectableFields: [{ jsonPath: .size }]
          additionalPrinterColumns: [{ name: Size, type: integer, jsonPath: .size }]
          schema: { openAPIV3Schema: { type: object, properties: { size: { type: integer, maximum: 2.5 } } } }
        - {
            name: v2,
            served: false,
            storage: false,
            subresources: { status: {} },
            schema: { openAPIV3Schema: { type: object } },
          }
  - {
      apiVersion: example.com/v1,
      kind: Widget,
      metadata: { name: one, namespace: all },
      spec: { large: 9007199254740993, list: [1.5, "é", { a: false }] },
    }
