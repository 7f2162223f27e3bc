# Generated from the chart by "make generate".
---
apiVersion: v1
kind: Namespace
metadata:
  name: gausskit-system
---
# Source: gausskit/crds/gausskit.github.io_clusters.yaml
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  name: clusters.gausskit.github.io
spec:
  group: gausskit.github.io
  names:
    kind: Cluster
    listKind: ClusterList
    plural: clusters
    shortNames:
    - gk
    singular: cluster
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.primary
      name: Primary
      type: string
    - jsonPath: .status.summary
      name: Members
      type: string
    - jsonPath: .status.conditions[?(@.type=="Healthy")].reason
      name: Health
      type: string
    - jsonPath: .status.lag
      name: Lag
      type: string
    - jsonPath: .status.conditions[?(@.type=="Reconciled")].reason
      name: Spec
      type: string
    - jsonPath: .status.database.image.name
      name: Image
      priority: 1
      type: string
    - jsonPath: .status.lastBackup
      name: Backup
      priority: 1
      type: date
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: Cluster is a highly available PostgreSQL or openGauss database.
        properties:
          apiVersion:
            description: |-
              APIVersion defines the versioned schema of this representation of an object.
              Servers should convert recognized schemas to the latest internal value, and
              may reject unrecognized values.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#resources
            type: string
          kind:
            description: |-
              Kind is a string value representing the REST resource this object represents.
              Servers may infer this from the endpoint the client submits requests to.
              Cannot be updated.
              In CamelCase.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#types-kinds
            type: string
          metadata:
            type: object
          spec:
            description: Spec is the requested state of a cluster.
            properties:
              access:
                description: The pg_hba.conf rules for clients. By default, any user
                  can connect with TLS and a password.
                items:
                  type: string
                maxItems: 200
                type: array
                x-kubernetes-list-type: atomic
              application:
                default: {}
                description: The database and the user in the Secret NAME-app.
                properties:
                  compatibility:
                    description: The SQL dialect of a new openGauss database.
                    enum:
                    - A
                    - B
                    - C
                    - D
                    - PG
                    type: string
                  database:
                    default: app
                    description: The name of the database.
                    maxLength: 63
                    minLength: 1
                    type: string
                  extensions:
                    description: The extensions to create in the database.
                    items:
                      type: string
                    type: array
                    x-kubernetes-list-type: set
                  passwordSecret:
                    description: The Secret whose key "password" holds the user's
                      password. By default, one is generated.
                    type: string
                  user:
                    default: app
                    description: The name of the role that owns the database.
                    maxLength: 63
                    minLength: 1
                    type: string
                    x-kubernetes-validations:
                    - message: is reserved; use another name, with the option superuser
                        if needed
                      rule: '!(self in [''postgres'', ''omm'', ''gausskit'']) && !self.startsWith(''pg_'')'
                type: object
              backup:
                description: Archives the WAL and takes scheduled backups on a shared
                  volume.
                properties:
                  claimName:
                    description: The ReadWriteMany volume claim that holds the backups
                      and the WAL archive. Clusters can share one.
                    minLength: 1
                    type: string
                  keep:
                    default: 7
                    description: The number of backups to keep.
                    format: int32
                    minimum: 1
                    type: integer
                  schedule:
                    default: 0 0 * * *
                    description: When to take a backup, as a cron expression in UTC.
                    maxLength: 100
                    type: string
                    x-kubernetes-validations:
                    - message: must be a cron expression with five fields, such as
                        '0 3 * * *'
                      rule: self.matches('^(@[a-z]+( [0-9hms]+)?|[^ ]+( +[^ ]+){4})$')
                required:
                - claimName
                type: object
              backupRepository:
                description: Archives the WAL and takes backups with pgBackRest or
                  gs_probackup, which the image must have.
                properties:
                  full:
                    description: When to take a full backup, as a cron expression
                      in UTC. The default is @weekly.
                    type: string
                  incremental:
                    description: When to take an incremental backup, or "off". The
                      default is @daily.
                    type: string
                  location:
                    description: s3://BUCKET[/PREFIX], or a shared directory that
                      templates.pod mounts. A cluster uses NAMESPACE/NAME below it.
                    maxLength: 512
                    pattern: ^(s3://|/)\S+$
                    type: string
                  retention:
                    description: How far back a restore can go, such as 14d or 4w.
                    pattern: ^[1-9][0-9]{0,3}[dw]$
                    type: string
                  s3:
                    description: The object store.
                    properties:
                      addressing:
                        description: Whether the bucket's name is part of the path
                          or of the host name.
                        enum:
                        - path
                        - host
                        type: string
                      caSecret:
                        description: The Secret whose key "ca.crt" verifies the server.
                          By default, the image's authorities do.
                        type: string
                      endpoint:
                        description: The server, as https://HOST[:PORT]. The default
                          is that of AWS for the region.
                        type: string
                      region:
                        description: The bucket's region.
                        type: string
                      secretName:
                        description: The Secret with the keys AWS_ACCESS_KEY_ID and
                          AWS_SECRET_ACCESS_KEY.
                        minLength: 1
                        type: string
                    required:
                    - secretName
                    type: object
                  verify:
                    description: When to verify the newest backup by restoring it,
                      or "off". The default is Sundays at 12:00 UTC.
                    type: string
                required:
                - location
                - retention
                type: object
                x-kubernetes-validations:
                - message: set s3 if and only if the location begins with s3://
                  rule: self.location.startsWith('s3://') == has(self.s3)
              databases:
                description: Further databases. A database that is removed from this
                  list is not dropped.
                items:
                  description: Database is a database on the cluster's servers.
                  properties:
                    compatibility:
                      description: The SQL dialect of a new openGauss database.
                      enum:
                      - A
                      - B
                      - C
                      - D
                      - PG
                      type: string
                    extensions:
                      description: The extensions to create in the database.
                      items:
                        type: string
                      type: array
                      x-kubernetes-list-type: set
                    name:
                      description: The name of the database.
                      maxLength: 63
                      minLength: 1
                      type: string
                    owner:
                      description: The role that owns the database. The default is
                        the superuser.
                      maxLength: 63
                      minLength: 1
                      type: string
                  required:
                  - name
                  type: object
                maxItems: 100
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              deletionPolicy:
                default: Retain
                description: Whether the volumes and Secrets are kept when this resource
                  is deleted or a member is removed.
                enum:
                - Retain
                - Delete
                type: string
              engine:
                default: postgresql
                description: The type of database server.
                enum:
                - postgresql
                - opengauss
                type: string
                x-kubernetes-validations:
                - message: the engine cannot be changed
                  rule: self == oldSelf
              image:
                description: |-
                  The image with the database's programs. It needs a shell, but not gausskit. Changing it
                  upgrades the cluster.
                maxLength: 512
                pattern: ^\S+$
                type: string
              instances:
                default: 3
                description: 'The number of members: 3 to 7, or 1 for a database without
                  high availability.'
                format: int32
                type: integer
                x-kubernetes-validations:
                - message: must be 1, or 3 to 7; two members have no majority when
                    one fails
                  rule: self == 1 || (self >= 3 && self <= 7)
                - message: cannot be lowered below 3, because commits wait for a standby
                  rule: self >= 3 || oldSelf < 3
              ldap:
                description: Checks the passwords of some roles with an LDAP server.
                properties:
                  baseDN:
                    description: Where the search for a user begins.
                    minLength: 1
                    type: string
                  bindDN:
                    description: The account that searches. By default, the search
                      is anonymous.
                    type: string
                  caSecret:
                    description: The Secret whose key "ca.crt" verifies the server.
                      By default, the image's authorities do.
                    type: string
                  filter:
                    description: The search filter. The default is (uid=$username).
                    type: string
                  passwordSecret:
                    description: The Secret whose key "password" holds that account's
                      password.
                    type: string
                  role:
                    description: The role whose members log in through LDAP, with
                      TLS, to any database and from any address.
                    maxLength: 63
                    minLength: 1
                    type: string
                    x-kubernetes-validations:
                    - message: is reserved; use another name, with the option superuser
                        if needed
                      rule: '!(self in [''postgres'', ''omm'', ''gausskit'']) && !self.startsWith(''pg_'')'
                  url:
                    description: The server, as ldaps://HOST[:PORT], or as ldap://HOST[:PORT]
                      for StartTLS.
                    pattern: ^ldaps?://[-\w.]+(:[1-9][0-9]{0,4})?/?$
                    type: string
                required:
                - baseDN
                - role
                - url
                type: object
                x-kubernetes-validations:
                - message: set both bindDN and passwordSecret, or neither
                  rule: has(self.bindDN) == has(self.passwordSecret)
              parameters:
                additionalProperties:
                  x-kubernetes-preserve-unknown-fields: true
                description: Server parameters, as strings, numbers or booleans.
                maxProperties: 500
                type: object
              partner:
                description: The standby cluster that can replace this one. This cluster
                  stops its writes when it sees that one promoted.
                properties:
                  addresses:
                    description: All of its servers as HOST:PORT, or the address of
                      its write Service.
                    items:
                      pattern: ^\S+:[0-9]{1,5}$
                      type: string
                    maxItems: 16
                    minItems: 1
                    type: array
                    x-kubernetes-list-type: set
                  caSecret:
                    description: The Secret whose key "ca.crt" verifies those servers.
                    minLength: 1
                    type: string
                  cluster:
                    description: The name of the other cluster, for messages.
                    pattern: ^[a-z][-a-z0-9]{0,39}$
                    type: string
                required:
                - addresses
                - caSecret
                - cluster
                type: object
              pod:
                description: Further settings of the members' Pods.
                properties:
                  affinity:
                    description: Replaces the default, which prefers a different node
                      and zone for each member.
                    properties:
                      nodeAffinity:
                        description: nodeAffinity describes node affinity scheduling
                          rules for the pod.
                        properties:
                          preferredDuringSchedulingIgnoredDuringExecution:
                            description: |-
                              preferredDuringSchedulingIgnoredDuringExecution specifies that the scheduler will prefer to schedule pods to nodes that satisfy
                              the affinity expressions specified by this field, but it may choose
                              a node that violates one or more of the expressions. The node that is
                              most preferred is the one with the greatest sum of weights, i.e.
                              for each node that meets all of the scheduling requirements (resource
                              request, requiredDuringScheduling affinity expressions, etc.),
                              compute a sum by iterating through the elements of this field and adding
                              "weight" to the sum if the node matches the corresponding matchExpressions; the
                              node(s) with the highest sum are the most preferred.
                            items:
                              description: |-
                                An empty preferred scheduling term matches all objects with implicit weight 0
                                (i.e. it's a no-op). A null preferred scheduling term matches no objects (i.e. is also a no-op).
                              properties:
                                preference:
                                  description: preference is a node selector term,
                                    associated with the corresponding weight.
                                  properties:
                                    matchExpressions:
                                      description: matchExpressions is a list of node
                                        selector requirements by node's labels.
                                      items:
                                        description: |-
                                          A node selector requirement is a selector that contains values, a key, and an operator
                                          that relates the key and values.
                                        properties:
                                          key:
                                            description: key is the label key that
                                              the selector applies to.
                                            type: string
                                          operator:
                                            description: |-
                                              operator represents a key's relationship to a set of values.
                                              Valid operators are In, NotIn, Exists, DoesNotExist. Gt, and Lt.
                                            type: string
                                          values:
                                            description: |-
                                              values is an array of string values. If the operator is In or NotIn,
                                              the values array must be non-empty. If the operator is Exists or DoesNotExist,
                                              the values array must be empty. If the operator is Gt or Lt, the values
                                              array must have a single element, which will be interpreted as an integer.
                                              This array is replaced during a strategic merge patch.
                                            items:
                                              type: string
                                            type: array
                                            x-kubernetes-list-type: atomic
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      type: array
                                      x-kubernetes-list-type: atomic
                                    matchFields:
                                      description: matchFields is a list of node selector
                                        requirements by node's fields.
                                      items:
                                        description: |-
                                          A node selector requirement is a selector that contains values, a key, and an operator
                                          that relates the key and values.
                                        properties:
                                          key:
                                            description: key is the label key that
                                              the selector applies to.
                                            type: string
                                          operator:
                                            description: |-
                                              operator represents a key's relationship to a set of values.
                                              Valid operators are In, NotIn, Exists, DoesNotExist. Gt, and Lt.
                                            type: string
                                          values:
                                            description: |-
                                              values is an array of string values. If the operator is In or NotIn,
                                              the values array must be non-empty. If the operator is Exists or DoesNotExist,
                                              the values array must be empty. If the operator is Gt or Lt, the values
                                              array must have a single element, which will be interpreted as an integer.
                                              This array is replaced during a strategic merge patch.
                                            items:
                                              type: string
                                            type: array
                                            x-kubernetes-list-type: atomic
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      type: array
                                      x-kubernetes-list-type: atomic
                                  type: object
                                  x-kubernetes-map-type: atomic
                                weight:
                                  description: weight is the weight associated with
                                    matching the corresponding nodeSelectorTerm, in
                                    the range 1-100.
                                  format: int32
                                  type: integer
                              required:
                              - preference
                              - weight
                              type: object
                            type: array
                            x-kubernetes-list-type: atomic
                          requiredDuringSchedulingIgnoredDuringExecution:
                            description: |-
                              requiredDuringSchedulingIgnoredDuringExecution specifies that if the affinity requirements specified by this field are not met at
                              scheduling time, the pod will not be scheduled onto the node.
                              If the affinity requirements specified by this field cease to be met
                              at some point during pod execution (e.g. due to an update), the system
                              may or may not try to eventually evict the pod from its node.
                            properties:
                              nodeSelectorTerms:
                                description: |-
                                  nodeSelectorTerms is a list of node selector terms. The terms are ORed.
                                  Required. A list of node selector terms. The terms are ORed.
                                items:
                                  description: |-
                                    A null or empty node selector term matches no objects. The requirements of
                                    them are ANDed.
                                    The TopologySelectorTerm type implements a subset of the NodeSelectorTerm.
                                  properties:
                                    matchExpressions:
                                      description: matchExpressions is a list of node
                                        selector requirements by node's labels.
                                      items:
                                        description: |-
                                          A node selector requirement is a selector that contains values, a key, and an operator
                                          that relates the key and values.
                                        properties:
                                          key:
                                            description: key is the label key that
                                              the selector applies to.
                                            type: string
                                          operator:
                                            description: |-
                                              operator represents a key's relationship to a set of values.
                                              Valid operators are In, NotIn, Exists, DoesNotExist. Gt, and Lt.
                                            type: string
                                          values:
                                            description: |-
                                              values is an array of string values. If the operator is In or NotIn,
                                              the values array must be non-empty. If the operator is Exists or DoesNotExist,
                                              the values array must be empty. If the operator is Gt or Lt, the values
                                              array must have a single element, which will be interpreted as an integer.
                                              This array is replaced during a strategic merge patch.
                                            items:
                                              type: string
                                            type: array
                                            x-kubernetes-list-type: atomic
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      type: array
                                      x-kubernetes-list-type: atomic
                                    matchFields:
                                      description: matchFields is a list of node selector
                                        requirements by node's fields.
                                      items:
                                        description: |-
                                          A node selector requirement is a selector that contains values, a key, and an operator
                                          that relates the key and values.
                                        properties:
                                          key:
                                            description: key is the label key that
                                              the selector applies to.
                                            type: string
                                          operator:
                                            description: |-
                                              operator represents a key's relationship to a set of values.
                                              Valid operators are In, NotIn, Exists, DoesNotExist. Gt, and Lt.
                                            type: string
                                          values:
                                            description: |-
                                              values is an array of string values. If the operator is In or NotIn,
                                              the values array must be non-empty. If the operator is Exists or DoesNotExist,
                                              the values array must be empty. If the operator is Gt or Lt, the values
                                              array must have a single element, which will be interpreted as an integer.
                                              This array is replaced during a strategic merge patch.
                                            items:
                                              type: string
                                            type: array
                                            x-kubernetes-list-type: atomic
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      type: array
                                      x-kubernetes-list-type: atomic
                                  type: object
                                  x-kubernetes-map-type: atomic
                                type: array
                                x-kubernetes-list-type: atomic
                            required:
                            - nodeSelectorTerms
                            type: object
                            x-kubernetes-map-type: atomic
                        type: object
                      podAffinity:
                        description: podAffinity describes pod affinity scheduling
                          rules (e.g. co-locate this pod in the same node, zone, etc.
                          as some other pod(s)).
                        properties:
                          preferredDuringSchedulingIgnoredDuringExecution:
                            description: |-
                              preferredDuringSchedulingIgnoredDuringExecution specifies that the scheduler will prefer to schedule pods to nodes that satisfy
                              the affinity expressions specified by this field, but it may choose
                              a node that violates one or more of the expressions. The node that is
                              most preferred is the one with the greatest sum of weights, i.e.
                              for each node that meets all of the scheduling requirements (resource
                              request, requiredDuringScheduling affinity expressions, etc.),
                              compute a sum by iterating through the elements of this field and adding
                              "weight" to the sum if the node has pods which matches the corresponding podAffinityTerm; the
                              node(s) with the highest sum are the most preferred.
                            items:
                              description: The weights of all of the matched WeightedPodAffinityTerm
                                fields are added per-node to find the most preferred
                                node(s)
                              properties:
                                podAffinityTerm:
                                  description: podAffinityTerm is a pod affinity term,
                                    associated with the corresponding weight. required.
                                  properties:
                                    labelSelector:
                                      description: |-
                                        labelSelector is a label query over a set of resources, in this case pods.
                                        If it's null, this PodAffinityTerm matches with no Pods.
                                      properties:
                                        matchExpressions:
                                          description: matchExpressions is a list
                                            of label selector requirements. The requirements
                                            are ANDed.
                                          items:
                                            description: |-
                                              A label selector requirement is a selector that contains values, a key, and an operator that
                                              relates the key and values.
                                            properties:
                                              key:
                                                description: key is the label key
                                                  that the selector applies to.
                                                type: string
                                              operator:
                                                description: |-
                                                  operator represents a key's relationship to a set of values.
                                                  Valid operators are In, NotIn, Exists and DoesNotExist.
                                                type: string
                                              values:
                                                description: |-
                                                  values is an array of string values. If the operator is In or NotIn,
                                                  the values array must be non-empty. If the operator is Exists or DoesNotExist,
                                                  the values array must be empty. This array is replaced during a strategic
                                                  merge patch.
                                                items:
                                                  type: string
                                                type: array
                                                x-kubernetes-list-type: atomic
                                            required:
                                            - key
                                            - operator
                                            type: object
                                          type: array
                                          x-kubernetes-list-type: atomic
                                        matchLabels:
                                          additionalProperties:
                                            type: string
                                          description: |-
                                            matchLabels is a map of {key,value} pairs. A single {key,value} in the matchLabels
                                            map is equivalent to an element of matchExpressions, whose key field is "key", the
                                            operator is "In", and the values array contains only "value". The requirements are ANDed.
                                          type: object
                                      type: object
                                      x-kubernetes-map-type: atomic
                                    matchLabelKeys:
                                      description: |-
                                        matchLabelKeys is a set of pod label keys to select which pods will
                                        be taken into consideration. The keys are used to lookup values from the
                                        incoming pod labels, those key-value labels are merged with `labelSelector` as `key in (value)`
                                        to select the group of existing pods which pods will be taken into consideration
                                        for the incoming pod's pod (anti) affinity. Keys that don't exist in the incoming
                                        pod labels will be ignored. The default value is empty.
                                        The same key is forbidden to exist in both matchLabelKeys and labelSelector.
                                        Also, matchLabelKeys cannot be set when labelSelector isn't set.
                                      items:
                                        type: string
                                      type: array
                                      x-kubernetes-list-type: atomic
                                    mismatchLabelKeys:
                                      description: |-
                                        mismatchLabelKeys is a set of pod label keys to select which pods will
                                        be taken into consideration. The keys are used to lookup values from the
                                        incoming pod labels, those key-value labels are merged with `labelSelector` as `key notin (value)`
                                        to select the group of existing pods which pods will be taken into consideration
                                        for the incoming pod's pod (anti) affinity. Keys that don't exist in the incoming
                                        pod labels will be ignored. The default value is empty.
                                        The same key is forbidden to exist in both mismatchLabelKeys and labelSelector.
                                        Also, mismatchLabelKeys cannot be set when labelSelector isn't set.
                                      items:
                                        type: string
                                      type: array
                                      x-kubernetes-list-type: atomic
                                    namespaceSelector:
                                      description: |-
                                        namespaceSelector is a label query over the set of namespaces that the term applies to.
                                        The term is applied to the union of the namespaces selected by this field
                                        and the ones listed in the namespaces field.
                                        null selector and null or empty namespaces list means "this pod's namespace".
                                        An empty selector ({}) matches all namespaces.
                                      properties:
                                        matchExpressions:
                                          description: matchExpressions is a list
                                            of label selector requirements. The requirements
                                            are ANDed.
                                          items:
                                            description: |-
                                              A label selector requirement is a selector that contains values, a key, and an operator that
                                              relates the key and values.
                                            properties:
                                              key:
                                                description: key is the label key
                                                  that the selector applies to.
                                                type: string
                                              operator:
                                                description: |-
                                                  operator represents a key's relationship to a set of values.
                                                  Valid operators are In, NotIn, Exists and DoesNotExist.
                                                type: string
                                              values:
                                                description: |-
                                                  values is an array of string values. If the operator is In or NotIn,
                                                  the values array must be non-empty. If the operator is Exists or DoesNotExist,
                                                  the values array must be empty. This array is replaced during a strategic
                                                  merge patch.
                                                items:
                                                  type: string
                                                type: array
                                                x-kubernetes-list-type: atomic
                                            required:
                                            - key
                                            - operator
                                            type: object
                                          type: array
                                          x-kubernetes-list-type: atomic
                                        matchLabels:
                                          additionalProperties:
                                            type: string
                                          description: |-
                                            matchLabels is a map of {key,value} pairs. A single {key,value} in the matchLabels
                                            map is equivalent to an element of matchExpressions, whose key field is "key", the
                                            operator is "In", and the values array contains only "value". The requirements are ANDed.
                                          type: object
                                      type: object
                                      x-kubernetes-map-type: atomic
                                    namespaces:
                                      description: |-
                                        namespaces specifies a static list of namespace names that the term applies to.
                                        The term is applied to the union of the namespaces listed in this field
                                        and the ones selected by namespaceSelector.
                                        null or empty namespaces list and null namespaceSelector means "this pod's namespace".
                                      items:
                                        type: string
                                      type: array
                                      x-kubernetes-list-type: atomic
                                    topologyKey:
                                      description: |-
                                        topologyKey is the key of the node label that the system uses to denote such a topology domain.
                                        This pod should be co-located (affinity) or not co-located (anti-affinity) with the pods matching
                                        the labelSelector in the specified namespaces, where co-located is defined as running on a node
                                        whose value of the label with key topologyKey matches that of any node on which any of the
                                        selected pods is running.
                                        Empty topologyKey is not allowed.
                                      type: string
                                  required:
                                  - topologyKey
                                  type: object
                                weight:
                                  description: |-
                                    weight associated with matching the corresponding podAffinityTerm,
                                    in the range 1-100.
                                  format: int32
                                  type: integer
                              required:
                              - podAffinityTerm
                              - weight
                              type: object
                            type: array
                            x-kubernetes-list-type: atomic
                          requiredDuringSchedulingIgnoredDuringExecution:
                            description: |-
                              requiredDuringSchedulingIgnoredDuringExecution specifies that if the affinity requirements specified by this field are not met at
                              scheduling time, the pod will not be scheduled onto the node.
                              If the affinity requirements specified by this field cease to be met
                              at some point during pod execution (e.g. due to a pod label update), the
                              system may or may not try to eventually evict the pod from its node.
                              When there are multiple elements, the lists of nodes corresponding to each
                              podAffinityTerm are intersected, i.e. all terms must be satisfied.
                            items:
                              description: |-
                                Defines a set of pods (namely those matching the labelSelector
                                relative to the given namespace(s)) that this pod should be
                                co-located (affinity) or not co-located (anti-affinity) with,
                                where co-located is defined as running on a node whose value of
                                the label with key <topologyKey> matches that of any node on which
                                a pod of the set of pods is running
                              properties:
                                labelSelector:
                                  description: |-
                                    labelSelector is a label query over a set of resources, in this case pods.
                                    If it's null, this PodAffinityTerm matches with no Pods.
                                  properties:
                                    matchExpressions:
                                      description: matchExpressions is a list of label
                                        selector requirements. The requirements are
                                        ANDed.
                                      items:
                                        description: |-
                                          A label selector requirement is a selector that contains values, a key, and an operator that
                                          relates the key and values.
                                        properties:
                                          key:
                                            description: key is the label key that
                                              the selector applies to.
                                            type: string
                                          operator:
                                            description: |-
                                              operator represents a key's relationship to a set of values.
                                              Valid operators are In, NotIn, Exists and DoesNotExist.
                                            type: string
                                          values:
                                            description: |-
                                              values is an array of string values. If the operator is In or NotIn,
                                              the values array must be non-empty. If the operator is Exists or DoesNotExist,
                                              the values array must be empty. This array is replaced during a strategic
                                              merge patch.
                                            items:
                                              type: string
                                            type: array
                                            x-kubernetes-list-type: atomic
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      type: array
                                      x-kubernetes-list-type: atomic
                                    matchLabels:
                                      additionalProperties:
                                        type: string
                                      description: |-
                                        matchLabels is a map of {key,value} pairs. A single {key,value} in the matchLabels
                                        map is equivalent to an element of matchExpressions, whose key field is "key", the
                                        operator is "In", and the values array contains only "value". The requirements are ANDed.
                                      type: object
                                  type: object
                                  x-kubernetes-map-type: atomic
                                matchLabelKeys:
                                  description: |-
                                    matchLabelKeys is a set of pod label keys to select which pods will
                                    be taken into consideration. The keys are used to lookup values from the
                                    incoming pod labels, those key-value labels are merged with `labelSelector` as `key in (value)`
                                    to select the group of existing pods which pods will be taken into consideration
                                    for the incoming pod's pod (anti) affinity. Keys that don't exist in the incoming
                                    pod labels will be ignored. The default value is empty.
                                    The same key is forbidden to exist in both matchLabelKeys and labelSelector.
                                    Also, matchLabelKeys cannot be set when labelSelector isn't set.
                                  items:
                                    type: string
                                  type: array
                                  x-kubernetes-list-type: atomic
                                mismatchLabelKeys:
                                  description: |-
                                    mismatchLabelKeys is a set of pod label keys to select which pods will
                                    be taken into consideration. The keys are used to lookup values from the
                                    incoming pod labels, those key-value labels are merged with `labelSelector` as `key notin (value)`
                                    to select the group of existing pods which pods will be taken into consideration
                                    for the incoming pod's pod (anti) affinity. Keys that don't exist in the incoming
                                    pod labels will be ignored. The default value is empty.
                                    The same key is forbidden to exist in both mismatchLabelKeys and labelSelector.
                                    Also, mismatchLabelKeys cannot be set when labelSelector isn't set.
                                  items:
                                    type: string
                                  type: array
                                  x-kubernetes-list-type: atomic
                                namespaceSelector:
                                  description: |-
                                    namespaceSelector is a label query over the set of namespaces that the term applies to.
                                    The term is applied to the union of the namespaces selected by this field
                                    and the ones listed in the namespaces field.
                                    null selector and null or empty namespaces list means "this pod's namespace".
                                    An empty selector ({}) matches all namespaces.
                                  properties:
                                    matchExpressions:
                                      description: matchExpressions is a list of label
                                        selector requirements. The requirements are
                                        ANDed.
                                      items:
                                        description: |-
                                          A label selector requirement is a selector that contains values, a key, and an operator that
                                          relates the key and values.
                                        properties:
                                          key:
                                            description: key is the label key that
                                              the selector applies to.
                                            type: string
                                          operator:
                                            description: |-
                                              operator represents a key's relationship to a set of values.
                                              Valid operators are In, NotIn, Exists and DoesNotExist.
                                            type: string
                                          values:
                                            description: |-
                                              values is an array of string values. If the operator is In or NotIn,
                                              the values array must be non-empty. If the operator is Exists or DoesNotExist,
                                              the values array must be empty. This array is replaced during a strategic
                                              merge patch.
                                            items:
                                              type: string
                                            type: array
                                            x-kubernetes-list-type: atomic
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      type: array
                                      x-kubernetes-list-type: atomic
                                    matchLabels:
                                      additionalProperties:
                                        type: string
                                      description: |-
                                        matchLabels is a map of {key,value} pairs. A single {key,value} in the matchLabels
                                        map is equivalent to an element of matchExpressions, whose key field is "key", the
                                        operator is "In", and the values array contains only "value". The requirements are ANDed.
                                      type: object
                                  type: object
                                  x-kubernetes-map-type: atomic
                                namespaces:
                                  description: |-
                                    namespaces specifies a static list of namespace names that the term applies to.
                                    The term is applied to the union of the namespaces listed in this field
                                    and the ones selected by namespaceSelector.
                                    null or empty namespaces list and null namespaceSelector means "this pod's namespace".
                                  items:
                                    type: string
                                  type: array
                                  x-kubernetes-list-type: atomic
                                topologyKey:
                                  description: |-
                                    topologyKey is the key of the node label that the system uses to denote such a topology domain.
                                    This pod should be co-located (affinity) or not co-located (anti-affinity) with the pods matching
                                    the labelSelector in the specified namespaces, where co-located is defined as running on a node
                                    whose value of the label with key topologyKey matches that of any node on which any of the
                                    selected pods is running.
                                    Empty topologyKey is not allowed.
                                  type: string
                              required:
                              - topologyKey
                              type: object
                            type: array
                            x-kubernetes-list-type: atomic
                        type: object
                      podAntiAffinity:
                        description: podAntiAffinity describes pod anti-affinity scheduling
                          rules (e.g. avoid putting this pod in the same node, zone,
                          etc. as some other pod(s)).
                        properties:
                          preferredDuringSchedulingIgnoredDuringExecution:
                            description: |-
                              preferredDuringSchedulingIgnoredDuringExecution specifies that the scheduler will prefer to schedule pods to nodes that satisfy
                              the anti-affinity expressions specified by this field, but it may choose
                              a node that violates one or more of the expressions. The node that is
                              most preferred is the one with the greatest sum of weights, i.e.
                              for each node that meets all of the scheduling requirements (resource
                              request, requiredDuringScheduling anti-affinity expressions, etc.),
                              compute a sum by iterating through the elements of this field and subtracting
                              "weight" from the sum if the node has pods which matches the corresponding podAffinityTerm; the
                              node(s) with the highest sum are the most preferred.
                            items:
                              description: The weights of all of the matched WeightedPodAffinityTerm
                                fields are added per-node to find the most preferred
                                node(s)
                              properties:
                                podAffinityTerm:
                                  description: podAffinityTerm is a pod affinity term,
                                    associated with the corresponding weight. required.
                                  properties:
                                    labelSelector:
                                      description: |-
                                        labelSelector is a label query over a set of resources, in this case pods.
                                        If it's null, this PodAffinityTerm matches with no Pods.
                                      properties:
                                        matchExpressions:
                                          description: matchExpressions is a list
                                            of label selector requirements. The requirements
                                            are ANDed.
                                          items:
                                            description: |-
                                              A label selector requirement is a selector that contains values, a key, and an operator that
                                              relates the key and values.
                                            properties:
                                              key:
                                                description: key is the label key
                                                  that the selector applies to.
                                                type: string
                                              operator:
                                                description: |-
                                                  operator represents a key's relationship to a set of values.
                                                  Valid operators are In, NotIn, Exists and DoesNotExist.
                                                type: string
                                              values:
                                                description: |-
                                                  values is an array of string values. If the operator is In or NotIn,
                                                  the values array must be non-empty. If the operator is Exists or DoesNotExist,
                                                  the values array must be empty. This array is replaced during a strategic
                                                  merge patch.
                                                items:
                                                  type: string
                                                type: array
                                                x-kubernetes-list-type: atomic
                                            required:
                                            - key
                                            - operator
                                            type: object
                                          type: array
                                          x-kubernetes-list-type: atomic
                                        matchLabels:
                                          additionalProperties:
                                            type: string
                                          description: |-
                                            matchLabels is a map of {key,value} pairs. A single {key,value} in the matchLabels
                                            map is equivalent to an element of matchExpressions, whose key field is "key", the
                                            operator is "In", and the values array contains only "value". The requirements are ANDed.
                                          type: object
                                      type: object
                                      x-kubernetes-map-type: atomic
                                    matchLabelKeys:
                                      description: |-
                                        matchLabelKeys is a set of pod label keys to select which pods will
                                        be taken into consideration. The keys are used to lookup values from the
                                        incoming pod labels, those key-value labels are merged with `labelSelector` as `key in (value)`
                                        to select the group of existing pods which pods will be taken into consideration
                                        for the incoming pod's pod (anti) affinity. Keys that don't exist in the incoming
                                        pod labels will be ignored. The default value is empty.
                                        The same key is forbidden to exist in both matchLabelKeys and labelSelector.
                                        Also, matchLabelKeys cannot be set when labelSelector isn't set.
                                      items:
                                        type: string
                                      type: array
                                      x-kubernetes-list-type: atomic
                                    mismatchLabelKeys:
                                      description: |-
                                        mismatchLabelKeys is a set of pod label keys to select which pods will
                                        be taken into consideration. The keys are used to lookup values from the
                                        incoming pod labels, those key-value labels are merged with `labelSelector` as `key notin (value)`
                                        to select the group of existing pods which pods will be taken into consideration
                                        for the incoming pod's pod (anti) affinity. Keys that don't exist in the incoming
                                        pod labels will be ignored. The default value is empty.
                                        The same key is forbidden to exist in both mismatchLabelKeys and labelSelector.
                                        Also, mismatchLabelKeys cannot be set when labelSelector isn't set.
                                      items:
                                        type: string
                                      type: array
                                      x-kubernetes-list-type: atomic
                                    namespaceSelector:
                                      description: |-
                                        namespaceSelector is a label query over the set of namespaces that the term applies to.
                                        The term is applied to the union of the namespaces selected by this field
                                        and the ones listed in the namespaces field.
                                        null selector and null or empty namespaces list means "this pod's namespace".
                                        An empty selector ({}) matches all namespaces.
                                      properties:
                                        matchExpressions:
                                          description: matchExpressions is a list
                                            of label selector requirements. The requirements
                                            are ANDed.
                                          items:
                                            description: |-
                                              A label selector requirement is a selector that contains values, a key, and an operator that
                                              relates the key and values.
                                            properties:
                                              key:
                                                description: key is the label key
                                                  that the selector applies to.
                                                type: string
                                              operator:
                                                description: |-
                                                  operator represents a key's relationship to a set of values.
                                                  Valid operators are In, NotIn, Exists and DoesNotExist.
                                                type: string
                                              values:
                                                description: |-
                                                  values is an array of string values. If the operator is In or NotIn,
                                                  the values array must be non-empty. If the operator is Exists or DoesNotExist,
                                                  the values array must be empty. This array is replaced during a strategic
                                                  merge patch.
                                                items:
                                                  type: string
                                                type: array
                                                x-kubernetes-list-type: atomic
                                            required:
                                            - key
                                            - operator
                                            type: object
                                          type: array
                                          x-kubernetes-list-type: atomic
                                        matchLabels:
                                          additionalProperties:
                                            type: string
                                          description: |-
                                            matchLabels is a map of {key,value} pairs. A single {key,value} in the matchLabels
                                            map is equivalent to an element of matchExpressions, whose key field is "key", the
                                            operator is "In", and the values array contains only "value". The requirements are ANDed.
                                          type: object
                                      type: object
                                      x-kubernetes-map-type: atomic
                                    namespaces:
                                      description: |-
                                        namespaces specifies a static list of namespace names that the term applies to.
                                        The term is applied to the union of the namespaces listed in this field
                                        and the ones selected by namespaceSelector.
                                        null or empty namespaces list and null namespaceSelector means "this pod's namespace".
                                      items:
                                        type: string
                                      type: array
                                      x-kubernetes-list-type: atomic
                                    topologyKey:
                                      description: |-
                                        topologyKey is the key of the node label that the system uses to denote such a topology domain.
                                        This pod should be co-located (affinity) or not co-located (anti-affinity) with the pods matching
                                        the labelSelector in the specified namespaces, where co-located is defined as running on a node
                                        whose value of the label with key topologyKey matches that of any node on which any of the
                                        selected pods is running.
                                        Empty topologyKey is not allowed.
                                      type: string
                                  required:
                                  - topologyKey
                                  type: object
                                weight:
                                  description: |-
                                    weight associated with matching the corresponding podAffinityTerm,
                                    in the range 1-100.
                                  format: int32
                                  type: integer
                              required:
                              - podAffinityTerm
                              - weight
                              type: object
                            type: array
                            x-kubernetes-list-type: atomic
                          requiredDuringSchedulingIgnoredDuringExecution:
                            description: |-
                              requiredDuringSchedulingIgnoredDuringExecution specifies that if the anti-affinity requirements specified by this field are not met at
                              scheduling time, the pod will not be scheduled onto the node.
                              If the anti-affinity requirements specified by this field cease to be met
                              at some point during pod execution (e.g. due to a pod label update), the
                              system may or may not try to eventually evict the pod from its node.
                              When there are multiple elements, the lists of nodes corresponding to each
                              podAffinityTerm are intersected, i.e. all terms must be satisfied.
                            items:
                              description: |-
                                Defines a set of pods (namely those matching the labelSelector
                                relative to the given namespace(s)) that this pod should be
                                co-located (affinity) or not co-located (anti-affinity) with,
                                where co-located is defined as running on a node whose value of
                                the label with key <topologyKey> matches that of any node on which
                                a pod of the set of pods is running
                              properties:
                                labelSelector:
                                  description: |-
                                    labelSelector is a label query over a set of resources, in this case pods.
                                    If it's null, this PodAffinityTerm matches with no Pods.
                                  properties:
                                    matchExpressions:
                                      description: matchExpressions is a list of label
                                        selector requirements. The requirements are
                                        ANDed.
                                      items:
                                        description: |-
                                          A label selector requirement is a selector that contains values, a key, and an operator that
                                          relates the key and values.
                                        properties:
                                          key:
                                            description: key is the label key that
                                              the selector applies to.
                                            type: string
                                          operator:
                                            description: |-
                                              operator represents a key's relationship to a set of values.
                                              Valid operators are In, NotIn, Exists and DoesNotExist.
                                            type: string
                                          values:
                                            description: |-
                                              values is an array of string values. If the operator is In or NotIn,
                                              the values array must be non-empty. If the operator is Exists or DoesNotExist,
                                              the values array must be empty. This array is replaced during a strategic
                                              merge patch.
                                            items:
                                              type: string
                                            type: array
                                            x-kubernetes-list-type: atomic
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      type: array
                                      x-kubernetes-list-type: atomic
                                    matchLabels:
                                      additionalProperties:
                                        type: string
                                      description: |-
                                        matchLabels is a map of {key,value} pairs. A single {key,value} in the matchLabels
                                        map is equivalent to an element of matchExpressions, whose key field is "key", the
                                        operator is "In", and the values array contains only "value". The requirements are ANDed.
                                      type: object
                                  type: object
                                  x-kubernetes-map-type: atomic
                                matchLabelKeys:
                                  description: |-
                                    matchLabelKeys is a set of pod label keys to select which pods will
                                    be taken into consideration. The keys are used to lookup values from the
                                    incoming pod labels, those key-value labels are merged with `labelSelector` as `key in (value)`
                                    to select the group of existing pods which pods will be taken into consideration
                                    for the incoming pod's pod (anti) affinity. Keys that don't exist in the incoming
                                    pod labels will be ignored. The default value is empty.
                                    The same key is forbidden to exist in both matchLabelKeys and labelSelector.
                                    Also, matchLabelKeys cannot be set when labelSelector isn't set.
                                  items:
                                    type: string
                                  type: array
                                  x-kubernetes-list-type: atomic
                                mismatchLabelKeys:
                                  description: |-
                                    mismatchLabelKeys is a set of pod label keys to select which pods will
                                    be taken into consideration. The keys are used to lookup values from the
                                    incoming pod labels, those key-value labels are merged with `labelSelector` as `key notin (value)`
                                    to select the group of existing pods which pods will be taken into consideration
                                    for the incoming pod's pod (anti) affinity. Keys that don't exist in the incoming
                                    pod labels will be ignored. The default value is empty.
                                    The same key is forbidden to exist in both mismatchLabelKeys and labelSelector.
                                    Also, mismatchLabelKeys cannot be set when labelSelector isn't set.
                                  items:
                                    type: string
                                  type: array
                                  x-kubernetes-list-type: atomic
                                namespaceSelector:
                                  description: |-
                                    namespaceSelector is a label query over the set of namespaces that the term applies to.
                                    The term is applied to the union of the namespaces selected by this field
                                    and the ones listed in the namespaces field.
                                    null selector and null or empty namespaces list means "this pod's namespace".
                                    An empty selector ({}) matches all namespaces.
                                  properties:
                                    matchExpressions:
                                      description: matchExpressions is a list of label
                                        selector requirements. The requirements are
                                        ANDed.
                                      items:
                                        description: |-
                                          A label selector requirement is a selector that contains values, a key, and an operator that
                                          relates the key and values.
                                        properties:
                                          key:
                                            description: key is the label key that
                                              the selector applies to.
                                            type: string
                                          operator:
                                            description: |-
                                              operator represents a key's relationship to a set of values.
                                              Valid operators are In, NotIn, Exists and DoesNotExist.
                                            type: string
                                          values:
                                            description: |-
                                              values is an array of string values. If the operator is In or NotIn,
                                              the values array must be non-empty. If the operator is Exists or DoesNotExist,
                                              the values array must be empty. This array is replaced during a strategic
                                              merge patch.
                                            items:
                                              type: string
                                            type: array
                                            x-kubernetes-list-type: atomic
                                        required:
                                        - key
                                        - operator
                                        type: object
                                      type: array
                                      x-kubernetes-list-type: atomic
                                    matchLabels:
                                      additionalProperties:
                                        type: string
                                      description: |-
                                        matchLabels is a map of {key,value} pairs. A single {key,value} in the matchLabels
                                        map is equivalent to an element of matchExpressions, whose key field is "key", the
                                        operator is "In", and the values array contains only "value". The requirements are ANDed.
                                      type: object
                                  type: object
                                  x-kubernetes-map-type: atomic
                                namespaces:
                                  description: |-
                                    namespaces specifies a static list of namespace names that the term applies to.
                                    The term is applied to the union of the namespaces listed in this field
                                    and the ones selected by namespaceSelector.
                                    null or empty namespaces list and null namespaceSelector means "this pod's namespace".
                                  items:
                                    type: string
                                  type: array
                                  x-kubernetes-list-type: atomic
                                topologyKey:
                                  description: |-
                                    topologyKey is the key of the node label that the system uses to denote such a topology domain.
                                    This pod should be co-located (affinity) or not co-located (anti-affinity) with the pods matching
                                    the labelSelector in the specified namespaces, where co-located is defined as running on a node
                                    whose value of the label with key topologyKey matches that of any node on which any of the
                                    selected pods is running.
                                    Empty topologyKey is not allowed.
                                  type: string
                              required:
                              - topologyKey
                              type: object
                            type: array
                            x-kubernetes-list-type: atomic
                        type: object
                    type: object
                  annotations:
                    additionalProperties:
                      type: string
                    type: object
                  imagePullSecrets:
                    items:
                      description: |-
                        LocalObjectReference contains enough information to let you locate the
                        referenced object inside the same namespace.
                      properties:
                        name:
                          default: ""
                          description: |-
                            name of the referent.
                            This field is effectively required, but due to backwards compatibility is
                            allowed to be empty. Instances of this type with an empty value here are
                            almost certainly wrong.
                            More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#names
                          type: string
                      type: object
                      x-kubernetes-map-type: atomic
                    type: array
                    x-kubernetes-list-type: atomic
                  labels:
                    additionalProperties:
                      type: string
                    type: object
                  nodeSelector:
                    additionalProperties:
                      type: string
                    type: object
                  priorityClassName:
                    type: string
                  securityContext:
                    description: Replaces the default, which is user and group 999.
                      Set it to {} where the platform assigns them.
                    properties:
                      appArmorProfile:
                        description: |-
                          appArmorProfile is the AppArmor options to use by the containers in this pod.
                          Note that this field cannot be set when spec.os.name is windows.
                        properties:
                          localhostProfile:
                            description: |-
                              localhostProfile indicates a profile loaded on the node that should be used.
                              The profile must be preconfigured on the node to work.
                              Must match the loaded name of the profile.
                              Must be set if and only if type is "Localhost".
                            type: string
                          type:
                            description: |-
                              type indicates which kind of AppArmor profile will be applied.
                              Valid options are:
                                Localhost - a profile pre-loaded on the node.
                                RuntimeDefault - the container runtime's default profile.
                                Unconfined - no AppArmor enforcement.
                            type: string
                        required:
                        - type
                        type: object
                      fsGroup:
                        description: |-
                          fsGroup is a special supplemental group that applies to all containers in a pod.
                          Some volume types allow the Kubelet to change the ownership of that volume
                          to be owned by the pod:

                          1. The owning GID will be the FSGroup
                          2. The setgid bit is set (new files created in the volume will be owned by FSGroup)
                          3. The permission bits are OR'd with rw-rw----

                          If unset, the Kubelet will not modify the ownership and permissions of any volume.
                          Note that this field cannot be set when spec.os.name is windows.
                        format: int64
                        type: integer
                      fsGroupChangePolicy:
                        description: |-
                          fsGroupChangePolicy defines behavior of changing ownership and permission of the volume
                          before being exposed inside Pod. This field will only apply to
                          volume types which support fsGroup based ownership(and permissions).
                          It will have no effect on ephemeral volume types such as: secret, configmaps
                          and emptydir.
                          Valid values are "OnRootMismatch" and "Always". If not specified, "Always" is used.
                          Note that this field cannot be set when spec.os.name is windows.
                        type: string
                      runAsGroup:
                        description: |-
                          runAsGroup is the GID to run the entrypoint of the container process.
                          Uses runtime default if unset.
                          May also be set in SecurityContext.  If set in both SecurityContext and
                          PodSecurityContext, the value specified in SecurityContext takes precedence
                          for that container.
                          Note that this field cannot be set when spec.os.name is windows.
                        format: int64
                        type: integer
                      runAsNonRoot:
                        description: |-
                          runAsNonRoot indicates that the container must run as a non-root user.
                          If true, the Kubelet will validate the image at runtime to ensure that it
                          does not run as UID 0 (root) and fail to start the container if it does.
                          If unset or false, no such validation will be performed.
                          May also be set in SecurityContext.  If set in both SecurityContext and
                          PodSecurityContext, the value specified in SecurityContext takes precedence.
                        type: boolean
                      runAsUser:
                        description: |-
                          runAsUser is the UID to run the entrypoint of the container process.
                          Defaults to user specified in image metadata if unspecified.
                          May also be set in SecurityContext.  If set in both SecurityContext and
                          PodSecurityContext, the value specified in SecurityContext takes precedence
                          for that container.
                          Note that this field cannot be set when spec.os.name is windows.
                        format: int64
                        type: integer
                      seLinuxChangePolicy:
                        description: |-
                          seLinuxChangePolicy defines how the container's SELinux label is applied to all volumes used by the Pod.
                          It has no effect on nodes that do not support SELinux or to volumes does not support SELinux.
                          Valid values are "MountOption" and "Recursive".

                          "Recursive" means relabeling of all files on all Pod volumes by the container runtime.
                          This may be slow for large volumes, but allows mixing privileged and unprivileged Pods sharing the same volume on the same node.

                          "MountOption" mounts all eligible Pod volumes with `-o context` mount option.
                          This requires all Pods that share the same volume to use the same SELinux label.
                          It is not possible to share the same volume among privileged and unprivileged Pods.
                          Eligible volumes are in-tree FibreChannel and iSCSI volumes, and all CSI volumes
                          whose CSI driver announces SELinux support by setting spec.seLinuxMount: true in their
                          CSIDriver instance. Other volumes are always re-labelled recursively.

                          If not specified, "MountOption" is used.

                          This field affects only Pods that have SELinux label set, either in PodSecurityContext or in SecurityContext of all containers.

                          All Pods that use the same volume should use the same seLinuxChangePolicy, otherwise some pods can get stuck in ContainerCreating state.
                          Note that this field cannot be set when spec.os.name is windows.
                        type: string
                      seLinuxOptions:
                        description: |-
                          seLinuxOptions is the SELinux context to be applied to all containers.
                          If unspecified, the container runtime will allocate a random SELinux context for each
                          container.  May also be set in SecurityContext.  If set in
                          both SecurityContext and PodSecurityContext, the value specified in SecurityContext
                          takes precedence for that container.
                          Note that this field cannot be set when spec.os.name is windows.
                        properties:
                          level:
                            description: level is SELinux level label that applies
                              to the container.
                            type: string
                          role:
                            description: role is a SELinux role label that applies
                              to the container.
                            type: string
                          type:
                            description: type is a SELinux type label that applies
                              to the container.
                            type: string
                          user:
                            description: user is a SELinux user label that applies
                              to the container.
                            type: string
                        type: object
                      seccompProfile:
                        description: |-
                          seccompProfile is the seccomp options to use by the containers in this pod.
                          Note that this field cannot be set when spec.os.name is windows.
                        properties:
                          localhostProfile:
                            description: |-
                              localhostProfile indicates a profile defined in a file on the node should be used.
                              The profile must be preconfigured on the node to work.
                              Must be a descending path, relative to the kubelet's configured seccomp profile location.
                              Must be set if type is "Localhost". Must NOT be set for any other type.
                            type: string
                          oci:
                            description: |-
                              oci specifies a seccomp profile stored as an artifact in an OCI registry.
                              The container runtime merges the profile with a base profile, so the
                              effective profile permits an operation only if both permit it.
                              Must be set if type is "OCI". Must NOT be set for any other type.
                              This is an alpha field and requires enabling the SecurityProfileOCI feature gate.
                            properties:
                              baseProfile:
                                description: |-
                                  baseProfile optionally specifies the base profile that the container
                                  runtime merges with the OCI profile. The effective profile permits an
                                  operation only if both permit it. When omitted, the container runtime
                                  default profile is the base; a Localhost base profile takes its place.
                                properties:
                                  localhostProfile:
                                    description: |-
                                      localhostProfile indicates a base profile defined in a file on the node
                                      should be used. The profile must be preconfigured on the node to work.
                                      Must be a non-empty descending path, relative to the kubelet's configured seccomp profile location,
                                      of at most 4096 characters.
                                      Must be set if type is "Localhost". Must NOT be set for any other type.
                                    type: string
                                  type:
                                    description: |-
                                      type indicates which kind of base profile will be applied.
                                      Valid options are:

                                      Localhost - a profile defined in a file on the node should be used.
                                      RuntimeDefault - the container runtime default profile should be used.
                                    enum:
                                    - Localhost
                                    - RuntimeDefault
                                    minLength: 1
                                    type: string
                                required:
                                - type
                                type: object
                              ref:
                                description: |-
                                  ref is the OCI reference of the profile.
                                  It must be a digest-pinned reference in canonical form,
                                  registry/repository@<algorithm>:<digest>, with the registry spelled out
                                  (for example docker.io/library/profile, not profile or docker.io/profile).
                                  Tags are rejected. The digest algorithm must be sha256, sha384, or sha512.
                                  The maximum length is 1024 characters.
                                  Pull secrets are assembled in the same way as for the container image by
                                  looking up node credentials, service account image pull secrets, and pod spec image pull secrets.
                                minLength: 1
                                type: string
                            required:
                            - ref
                            type: object
                          type:
                            description: |-
                              type indicates which kind of seccomp profile will be applied.
                              Valid options are:

                              Localhost - a profile defined in a file on the node should be used.
                              RuntimeDefault - the container runtime default profile should be used.
                              Unconfined - no profile should be applied.
                              OCI - a profile pulled from an OCI registry should be used, merged with a
                              base profile (see oci.baseProfile). Privileged containers cannot use it,
                              whether it is set on the container or inherited from the pod. This is an
                              alpha value and requires enabling the SecurityProfileOCI feature gate.
                            type: string
                        required:
                        - type
                        type: object
                      supplementalGroups:
                        description: |-
                          supplementalGroups is a list of groups applied to the first process run in each container, in
                          addition to the container's primary GID and fsGroup (if specified).  If
                          the SupplementalGroupsPolicy feature is enabled, the
                          supplementalGroupsPolicy field determines whether these are in addition
                          to or instead of any group memberships defined in the container image.
                          If unspecified, no additional groups are added, though group memberships
                          defined in the container image may still be used, depending on the
                          supplementalGroupsPolicy field.
                          Note that this field cannot be set when spec.os.name is windows.
                        items:
                          format: int64
                          type: integer
                        type: array
                        x-kubernetes-list-type: atomic
                      supplementalGroupsPolicy:
                        description: |-
                          supplementalGroupsPolicy defines how supplemental groups of the first container processes are calculated.
                          Valid values are "Merge" and "Strict". If not specified, "Merge" is used.
                          The container runtime must implement support for this feature.
                          Note that this field cannot be set when spec.os.name is windows.
                        type: string
                      sysctls:
                        description: |-
                          sysctls hold a list of namespaced sysctls used for the pod. Pods with unsupported
                          sysctls (by the container runtime) might fail to launch.
                          Note that this field cannot be set when spec.os.name is windows.
                        items:
                          description: Sysctl defines a kernel parameter to be set
                          properties:
                            name:
                              description: name of a property to set
                              type: string
                            value:
                              description: value of a property to set
                              type: string
                          required:
                          - name
                          - value
                          type: object
                        type: array
                        x-kubernetes-list-type: atomic
                      windowsOptions:
                        description: |-
                          windowsOptions is the Windows specific settings applied to all containers.
                          If unspecified, the options within a container's SecurityContext will be used.
                          If set in both SecurityContext and PodSecurityContext, the value specified in SecurityContext takes precedence.
                          Note that this field cannot be set when spec.os.name is linux.
                        properties:
                          gmsaCredentialSpec:
                            description: |-
                              gmsaCredentialSpec is where the GMSA admission webhook
                              (https://github.com/kubernetes-sigs/windows-gmsa) inlines the contents of the
                              GMSA credential spec named by the GMSACredentialSpecName field.
                            type: string
                          gmsaCredentialSpecName:
                            description: gmsaCredentialSpecName is the name of the
                              GMSA credential spec to use.
                            type: string
                          hostProcess:
                            description: |-
                              hostProcess determines if a container should be run as a 'Host Process' container.
                              All of a Pod's containers must have the same effective HostProcess value
                              (it is not allowed to have a mix of HostProcess containers and non-HostProcess containers).
                              In addition, if HostProcess is true then HostNetwork must also be set to true.
                            type: boolean
                          runAsUserName:
                            description: |-
                              runAsUserName is the UserName in Windows to run the entrypoint of the container process.
                              Defaults to the user specified in image metadata if unspecified.
                              May also be set in PodSecurityContext. If set in both SecurityContext and
                              PodSecurityContext, the value specified in SecurityContext takes precedence.
                            type: string
                        type: object
                    type: object
                  tolerations:
                    items:
                      description: |-
                        The pod this Toleration is attached to tolerates any taint that matches
                        the triple <key,value,effect> using the matching operator <operator>.
                      properties:
                        effect:
                          description: |-
                            effect indicates the taint effect to match. Empty means match all taint effects.
                            When specified, allowed values are NoSchedule, PreferNoSchedule and NoExecute.
                          type: string
                        key:
                          description: |-
                            key is the taint key that the toleration applies to. Empty means match all taint keys.
                            If the key is empty, operator must be Exists; this combination means to match all values and all keys.
                          type: string
                        operator:
                          description: |-
                            operator represents a key's relationship to the value.
                            Valid operators are Exists, Equal, Lt, and Gt. Defaults to Equal.
                            Exists is equivalent to wildcard for value, so that a pod can
                            tolerate all taints of a particular category.
                            Lt and Gt perform numeric comparisons (requires feature gate TaintTolerationComparisonOperators).
                          type: string
                        tolerationSeconds:
                          description: |-
                            tolerationSeconds represents the period of time the toleration (which must be
                            of effect NoExecute, otherwise this field is ignored) tolerates the taint. By default,
                            it is not set, which means tolerate the taint forever (do not evict). Zero and
                            negative values will be treated as 0 (evict immediately) by the system.
                          format: int64
                          type: integer
                        value:
                          description: |-
                            value is the taint value the toleration matches to.
                            If the operator is Exists, the value should be empty, otherwise just a regular string.
                          type: string
                      type: object
                    type: array
                    x-kubernetes-list-type: atomic
                type: object
              pooler:
                description: Runs PgBouncer behind the Service NAME-pooler. Its clients
                  see no error during a planned change of primary.
                properties:
                  image:
                    description: An image with PgBouncer 1.18 or later in PATH. Changing
                      it disconnects the clients.
                    maxLength: 512
                    pattern: ^\S+$
                    type: string
                  instances:
                    default: 2
                    description: The number of Pods.
                    format: int32
                    minimum: 1
                    type: integer
                  maxClients:
                    default: 1000
                    description: The most clients that a Pod admits.
                    format: int32
                    minimum: 1
                    type: integer
                  poolSize:
                    default: 20
                    description: The most connections that a Pod opens to the primary,
                      for each pair of a role and a database.
                    format: int32
                    minimum: 1
                    type: integer
                  template:
                    description: A strategic merge patch for the Pods, whose container
                      is "pooler". Changing it disconnects the clients.
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                required:
                - image
                type: object
              primaryUpdate:
                description: |-
                  When the operator may move or restart the primary to apply a change. Automatic, the default: unless
                  that would lose a logical replication slot. Supervised: never. Forced: always.
                enum:
                - Automatic
                - Supervised
                - Forced
                type: string
              replaceAfter:
                default: 10m
                description: |-
                  How long a member's Pod may be unschedulable or stuck on an unreachable node before a new
                  member replaces it.
                maxLength: 12
                type: string
                x-kubernetes-validations:
                - message: must be a time such as 90s, 10m or 2160h
                  rule: self.matches('^([0-9]{1,5}(h|m|s))+$')
              resources:
                description: The processor and memory of each member's database container.
                properties:
                  claims:
                    description: |-
                      claims lists the names of resources, defined in spec.resourceClaims,
                      that are used by this container.

                      This field is immutable. It can only be set for containers.
                    items:
                      description: ResourceClaim references one entry in PodSpec.ResourceClaims.
                      properties:
                        name:
                          description: |-
                            name must match the name of one entry in pod.spec.resourceClaims of
                            the Pod where this field is used. It makes that resource available
                            inside a container.
                          type: string
                        request:
                          description: |-
                            request is the name chosen for a request in the referenced claim.
                            If empty, everything from the claim is made available, otherwise
                            only the result of this request.
                          type: string
                      required:
                      - name
                      type: object
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                  limits:
                    additionalProperties:
                      anyOf:
                      - type: integer
                      - type: string
                      pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                      x-kubernetes-int-or-string: true
                    description: |-
                      limits describes the maximum amount of compute resources allowed.
                      For kubelet cgroup enforcement:
                      - cpu and memory: a limit of 0 is treated the same as an unspecified limit. If
                        neither the container nor the pod specifies a limit, the resource is not limited.
                      - hugepages: an unspecified limit is treated the same as a limit of 0.
                      More details: https://kubernetes.io/docs/concepts/configuration/manage-resources-containers/
                    type: object
                  requests:
                    additionalProperties:
                      anyOf:
                      - type: integer
                      - type: string
                      pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                      x-kubernetes-int-or-string: true
                    description: |-
                      requests describes the minimum amount of compute resources required.
                      If Requests is omitted for a container, it defaults to Limits if that is explicitly specified,
                      otherwise to an implementation-defined value. Requests cannot exceed Limits.
                      More info: https://kubernetes.io/docs/concepts/configuration/manage-resources-containers/
                    type: object
                type: object
              restore:
                description: Creates the database from a backup. It has no effect
                  once the cluster has a database.
                properties:
                  acceptEnd:
                    description: The WAL position at which the restore may end although
                      the archive goes on, as its error gives it.
                    pattern: ^[0-9A-F]{1,8}/[0-9A-F]{1,8}$
                    type: string
                  archive:
                    description: The archive to restore, as "gausskit backup list"
                      names it, if the error of a restore asks for it.
                    type: string
                  backup:
                    description: The label of the backup to start from, if the newest
                      one before the time is damaged.
                    type: string
                  claimName:
                    description: The volume claim that holds the backups, if spec.backup
                      has taken them.
                    minLength: 1
                    type: string
                  cluster:
                    description: The name of the cluster that was backed up. The default
                      is the name of this cluster.
                    pattern: ^[a-z][-a-z0-9]{0,39}$
                    type: string
                  clusterNamespace:
                    description: The namespace of the cluster that was backed up.
                      The default is the namespace of this cluster.
                    pattern: ^[a-z0-9][-a-z0-9]{0,62}$
                    type: string
                  repository:
                    description: The repository that holds the backups. The default
                      is spec.backupRepository.
                    properties:
                      location:
                        description: s3://BUCKET[/PREFIX], or a shared directory that
                          templates.pod mounts. A cluster uses NAMESPACE/NAME below
                          it.
                        maxLength: 512
                        pattern: ^(s3://|/)\S+$
                        type: string
                      s3:
                        description: The object store.
                        properties:
                          addressing:
                            description: Whether the bucket's name is part of the
                              path or of the host name.
                            enum:
                            - path
                            - host
                            type: string
                          caSecret:
                            description: The Secret whose key "ca.crt" verifies the
                              server. By default, the image's authorities do.
                            type: string
                          endpoint:
                            description: The server, as https://HOST[:PORT]. The default
                              is that of AWS for the region.
                            type: string
                          region:
                            description: The bucket's region.
                            type: string
                          secretName:
                            description: The Secret with the keys AWS_ACCESS_KEY_ID
                              and AWS_SECRET_ACCESS_KEY.
                            minLength: 1
                            type: string
                        required:
                        - secretName
                        type: object
                    required:
                    - location
                    type: object
                    x-kubernetes-validations:
                    - message: set s3 if and only if the location begins with s3://
                      rule: self.location.startsWith('s3://') == has(self.s3)
                  time:
                    description: The time to recover to, such as 2026-03-14T09:30:00Z.
                      The default is the end of the archive.
                    format: date-time
                    type: string
                  timeline:
                    description: The timeline to follow, if the error of a restore
                      asks for it.
                    format: int32
                    minimum: 1
                    type: integer
                type: object
                x-kubernetes-validations:
                - message: repository, clusterNamespace, archive and backup cannot
                    be combined with claimName
                  rule: '!has(self.claimName) || !(has(self.repository) || has(self.clusterNamespace)
                    || has(self.archive) || has(self.backup))'
              roles:
                description: Further roles. A role that is removed from this list
                  is not dropped.
                items:
                  description: Role is a database role.
                  properties:
                    memberOf:
                      description: The roles that are granted to this role. One that
                        is removed from this list is revoked.
                      items:
                        type: string
                      type: array
                      x-kubernetes-list-type: set
                    name:
                      description: The name of the role.
                      maxLength: 63
                      minLength: 1
                      type: string
                      x-kubernetes-validations:
                      - message: is reserved; use another name, with the option superuser
                          if needed
                        rule: '!(self in [''postgres'', ''omm'', ''gausskit'']) &&
                          !self.startsWith(''pg_'')'
                    options:
                      description: Options of CREATE ROLE. The default is login.
                      items:
                        pattern: ^(no)?(login|superuser|createdb|createrole|replication|bypassrls|inherit)$
                        type: string
                      type: array
                      x-kubernetes-list-type: set
                    passwordSecret:
                      description: The Secret whose key "password" holds the role's
                        password.
                      type: string
                  required:
                  - name
                  type: object
                maxItems: 100
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              settings:
                description: How quickly the members react to a failure.
                properties:
                  suspectAfter:
                    description: How long a standby waits for the primary before it
                      suspects a failure. The default is 1s.
                    maxLength: 12
                    type: string
                    x-kubernetes-validations:
                    - message: must be a time such as 90s, 10m or 2160h
                      rule: self.matches('^([0-9]{1,5}(h|m|s))+$')
                  ttl:
                    description: The lifetime of the primary's lease in the store.
                      The default is 5s.
                    maxLength: 12
                    type: string
                    x-kubernetes-validations:
                    - message: must be a time such as 90s, 10m or 2160h
                      rule: self.matches('^([0-9]{1,5}(h|m|s))+$')
                type: object
              setup:
                description: How a new database is created. It has no effect once
                  the cluster has a database.
                properties:
                  encoding:
                    description: The encoding. The default is UTF8.
                    pattern: ^[-\w]+$
                    type: string
                  locale:
                    description: A locale that the image has, such as en_US.UTF-8
                      or C.UTF-8. The default is C.
                    pattern: ^[-\w.@]+$
                    type: string
                  sql:
                    description: A psql script that the superuser runs in the application's
                      database, before clients can connect.
                    maxLength: 100000
                    type: string
                type: object
              standbyOf:
                description: Creates the cluster as a read-only standby of other PostgreSQL
                  servers.
                properties:
                  addresses:
                    description: All servers as HOST:PORT, or one address that always
                      leads to the primary.
                    items:
                      pattern: ^\S+:[0-9]{1,5}$
                      type: string
                    maxItems: 16
                    minItems: 1
                    type: array
                    x-kubernetes-list-type: atomic
                  caSecret:
                    description: The Secret whose key "ca.crt" verifies those servers.
                    minLength: 1
                    type: string
                  cluster:
                    default: source
                    description: The name of the other cluster, for messages.
                    pattern: ^[a-z][-a-z0-9]{0,39}$
                    type: string
                  passwordSecret:
                    description: The Secret whose key "password" holds the password
                      of the role gausskit on those servers.
                    minLength: 1
                    type: string
                  promote:
                    description: Promotes this cluster, once.
                    properties:
                      force:
                        description: |-
                          Promotes although the source has not handed over, or does not answer. Both clusters may then accept
                          writes, and WAL may be missing. sourceStopped and upTo still apply if they are set.
                        type: boolean
                      sourceStopped:
                        description: Confirms that no server of the source accepts
                          writes, now or later. The promotion waits while one does.
                        type: boolean
                      upTo:
                        description: The end of the source's WAL. The promotion waits
                          until this cluster has it.
                        pattern: ^[0-9A-F]{1,8}/[0-9A-F]{1,8}$
                        type: string
                    type: object
                    x-kubernetes-validations:
                    - message: confirm with sourceStopped that the source accepts
                        no more writes, or set force
                      rule: (has(self.sourceStopped) && self.sourceStopped) || (has(self.force)
                        && self.force)
                required:
                - addresses
                - caSecret
                - passwordSecret
                type: object
              storage:
                description: The volume of each member.
                properties:
                  className:
                    description: The storage class of new volumes.
                    type: string
                  maxSize:
                    anyOf:
                    - type: integer
                    - type: string
                    description: Lets the volumes grow up to this size when one has
                      less than 15% free.
                    pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: must be a size such as 100Gi
                      rule: isQuantity(string(self))
                  size:
                    anyOf:
                    - type: integer
                    - type: string
                    description: The size of the volume. It can only be raised.
                    pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: must be a size of at least 256Mi, such as 10Gi
                      rule: isQuantity(string(self)) && !quantity(string(self)).isLessThan(quantity('256Mi'))
                    - message: volumes cannot shrink
                      rule: '!isQuantity(string(self)) || !quantity(string(self)).isLessThan(quantity(string(oldSelf)))'
                  wal:
                    description: A second volume for each member's WAL. A member that
                      has one keeps it.
                    properties:
                      className:
                        description: The storage class of new volumes. The default
                          is that of the data.
                        type: string
                      size:
                        anyOf:
                        - type: integer
                        - type: string
                        description: The size of the volume. Existing volumes do not
                          shrink.
                        pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                        x-kubernetes-int-or-string: true
                        x-kubernetes-validations:
                        - message: must be a size of at least 256Mi, such as 10Gi
                          rule: isQuantity(string(self)) && !quantity(string(self)).isLessThan(quantity('256Mi'))
                    required:
                    - size
                    type: object
                required:
                - size
                type: object
                x-kubernetes-validations:
                - message: maxSize must be at least size
                  rule: '!has(self.maxSize) || !isQuantity(string(self.size)) || !isQuantity(string(self.maxSize))
                    || !quantity(string(self.maxSize)).isLessThan(quantity(string(self.size)))'
              templates:
                description: Additions to the objects that the operator creates.
                properties:
                  claim:
                    description: For each member's volume claim. A claim that has
                      a volume gets only the metadata.
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                  pod:
                    description: For each member's Pod. The server runs in the container
                      "database".
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                  readService:
                    description: For the Service NAME-ro.
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                  writeService:
                    description: For the Service NAME-rw.
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                type: object
              tls:
                description: The servers' certificate.
                properties:
                  lifetime:
                    description: |-
                      The lifetime of a certificate that the operator issues. It is renewed after two thirds of
                      that time. The default is 2160h, which is 90 days.
                    maxLength: 12
                    type: string
                    x-kubernetes-validations:
                    - message: must be at least 10m
                      rule: '!self.matches(''^([0-9]{1,5}(h|m|s))+$'') || duration(self)
                        >= duration(''10m'')'
                    - message: must be a time such as 90s, 10m or 2160h
                      rule: self.matches('^([0-9]{1,5}(h|m|s))+$')
                  secretName:
                    description: The Secret with tls.crt, tls.key and ca.crt. By default,
                      the operator issues a certificate.
                    type: string
                type: object
            required:
            - image
            - storage
            type: object
            x-kubernetes-validations:
            - message: set either backup or backupRepository
              rule: '!has(self.backup) || !has(self.backupRepository)'
            - message: set either restore or standbyOf
              rule: '!has(self.restore) || !has(self.standbyOf)'
            - message: set either partner or standbyOf
              rule: '!has(self.partner) || !has(self.standbyOf)'
            - message: partner, pooler and storage.wal need the engine postgresql
              rule: self.engine == 'postgresql' || !(has(self.partner) || has(self.pooler)
                || has(self.storage.wal))
            - message: restore needs a claimName, a repository or backupRepository
              rule: '!has(self.restore) || has(self.restore.claimName) || has(self.restore.repository)
                || has(self.backupRepository)'
            - message: setup.sql, ldap and standbyOf need the engine postgresql
              rule: self.engine == 'postgresql' || !((has(self.setup) && has(self.setup.sql))
                || has(self.ldap) || has(self.standbyOf))
          status:
            description: Status is the observed state of a cluster.
            properties:
              conditions:
                description: |-
                  Ready: the write Service leads to a primary that commits. Healthy: all members work, and there
                  is no alarm. Reconciled: the spec is in effect.
                items:
                  description: Condition contains details for one aspect of the current
                    state of this API Resource.
                  properties:
                    lastTransitionTime:
                      description: |-
                        lastTransitionTime is the last time the condition transitioned from one status to another.
                        This should be when the underlying condition changed.  If that is not known, then using the time when the API field changed is acceptable.
                      format: date-time
                      type: string
                    message:
                      default: ""
                      description: |-
                        message is a human readable message indicating details about the transition.
                        This may be an empty string.
                      maxLength: 32768
                      type: string
                    observedGeneration:
                      description: |-
                        observedGeneration represents the .metadata.generation that the condition was set based upon.
                        For instance, if .metadata.generation is currently 12, but the .status.conditions[x].observedGeneration is 9, the condition is out of date
                        with respect to the current state of the instance.
                      format: int64
                      minimum: 0
                      type: integer
                    reason:
                      description: |-
                        reason contains a programmatic identifier indicating the reason for the condition's last transition.
                        Producers of specific condition types may define expected values and meanings for this field,
                        and whether the values are considered a guaranteed API.
                        The value should be a CamelCase string.
                        This field may not be empty.
                      maxLength: 1024
                      minLength: 1
                      pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                      type: string
                    status:
                      description: status of the condition, one of True, False, Unknown.
                      enum:
                      - "True"
                      - "False"
                      - Unknown
                      type: string
                    type:
                      description: type of condition in CamelCase or in foo.example.com/CamelCase.
                      maxLength: 316
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$
                      type: string
                  required:
                  - lastTransitionTime
                  - reason
                  - status
                  - type
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
              database:
                description: What the volumes hold.
                properties:
                  backupClaim:
                    description: The backup volume claim that has passed the checks.
                    type: string
                  configured:
                    description: Whether the store has the cluster's parameters. Until
                      then they are in the member files.
                    type: boolean
                  created:
                    description: Whether the members have created the database.
                    type: boolean
                  defaultRequests:
                    description: Whether Pods without spec.resources get the default
                      requests.
                    type: boolean
                  directory:
                    description: The directory that those checks have created, unless
                      the repository is an object store.
                    type: string
                  engine:
                    description: The type of database server.
                    type: string
                  image:
                    description: The image that has passed the checks, and whose major
                      version the data has.
                    properties:
                      libc:
                        description: The C library, which determines the order of
                          text in indexes.
                        type: string
                      major:
                        description: The major version, such as 18 for PostgreSQL
                          or 7.0 for openGauss.
                        type: string
                      name:
                        description: The reference from the spec.
                        type: string
                      since:
                        description: When the image was accepted.
                        format: date-time
                        type: string
                    required:
                    - major
                    - name
                    - since
                    type: object
                  next:
                    description: The image of a major upgrade that has not finished.
                    properties:
                      libc:
                        description: The C library, which determines the order of
                          text in indexes.
                        type: string
                      major:
                        description: The major version, such as 18 for PostgreSQL
                          or 7.0 for openGauss.
                        type: string
                      name:
                        description: The reference from the spec.
                        type: string
                      since:
                        description: When the image was accepted.
                        format: date-time
                        type: string
                    required:
                    - major
                    - name
                    - since
                    type: object
                  promoted:
                    description: Whether spec.standbyOf.promote has taken effect,
                      and must not be applied again.
                    type: boolean
                  refuted:
                    description: Whether the source accepted writes despite sourceStopped
                      and force.
                    type: boolean
                  repository:
                    description: Whether the image has passed the checks for a backup
                      repository.
                    type: boolean
                  restore:
                    description: A hash of the spec's restore section that has passed
                      the checks.
                    type: string
                  settings:
                    description: The values of spec.settings that the store has.
                    properties:
                      suspectAfter:
                        description: How long a standby waits for the primary before
                          it suspects a failure. The default is 1s.
                        maxLength: 12
                        type: string
                        x-kubernetes-validations:
                        - message: must be a time such as 90s, 10m or 2160h
                          rule: self.matches('^([0-9]{1,5}(h|m|s))+$')
                      ttl:
                        description: The lifetime of the primary's lease in the store.
                          The default is 5s.
                        maxLength: 12
                        type: string
                        x-kubernetes-validations:
                        - message: must be a time such as 90s, 10m or 2160h
                          rule: self.matches('^([0-9]{1,5}(h|m|s))+$')
                    type: object
                  standby:
                    description: Whether this is a standby cluster.
                    type: boolean
                  upgrading:
                    description: Whether the members may have been asked to run that
                      upgrade.
                    type: boolean
                required:
                - engine
                - image
                type: object
              instances:
                description: The number of members.
                format: int32
                type: integer
              lag:
                description: An upper bound of the standbys' replication lag.
                type: string
              lastBackup:
                description: When the latest backup ended.
                format: date-time
                type: string
              members:
                description: The members.
                items:
                  description: Member is the state of one member.
                  properties:
                    name:
                      description: The name of the member's Pod, Service and volume
                        claim.
                      type: string
                    problem:
                      description: Why the member does not work. It is empty for a
                        working member.
                      type: string
                    role:
                      description: The server's role.
                      type: string
                    version:
                      description: The version of the running server.
                      type: string
                  required:
                  - name
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              observedGeneration:
                description: The generation of the spec that this status describes.
                format: int64
                type: integer
              primary:
                description: The Pod of the primary.
                type: string
              selector:
                description: The label selector of the members' Pods.
                type: string
              summary:
                description: The number of working members and of all members, such
                  as 2/3.
                type: string
            type: object
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - message: the name must begin with a letter, and have at most 40 letters,
            digits and hyphens
          rule: self.metadata.name.matches('^[a-z]([-a-z0-9]{0,38}[a-z0-9])?$')
    served: true
    storage: true
    subresources:
      scale:
        labelSelectorPath: .status.selector
        specReplicasPath: .spec.instances
        statusReplicasPath: .status.instances
      status: {}

---
# Source: gausskit/templates/rbac.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: gausskit-operator
  namespace: gausskit-system
---
# Source: gausskit/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: gausskit-operator
rules:
  - {apiGroups: [gausskit.github.io], resources: [clusters], verbs: [get, list, watch]}
  - {apiGroups: [gausskit.github.io], resources: [clusters/status], verbs: [update]}
  - {apiGroups: [""], resources: [pods, persistentvolumeclaims, services], verbs: [get, list, watch, create, patch, delete]}
  - {apiGroups: [""], resources: [pods/eviction], verbs: [create]}
  # Where owner references are enforced, as on OpenShift, changing a Secret's owner needs "delete".
  - {apiGroups: [""], resources: [secrets], verbs: [get, list, watch, create, patch, delete]}
  - {apiGroups: [""], resources: [serviceaccounts], verbs: [get, list, watch, create, patch]}
  - {apiGroups: [policy], resources: [poddisruptionbudgets], verbs: [get, list, watch, create, patch, delete]}
  - {apiGroups: [apps], resources: [deployments], verbs: [get, list, watch, create, patch, delete]}
  - {apiGroups: [rbac.authorization.k8s.io], resources: [roles, rolebindings], verbs: [get, list, watch, create, patch]}
  # The operator needs "update" only to grant it to the members.
  - {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [get, list, watch, create, patch, update]}
  - {apiGroups: [events.k8s.io], resources: [events], verbs: [create, patch]}
  # For the zones of the members.
  - {apiGroups: [""], resources: [nodes], verbs: [get]}
  # To stop no member for a WAL volume that it cannot get.
  - {apiGroups: [storage.k8s.io], resources: [storageclasses], verbs: [get]}
---
# Source: gausskit/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: gausskit-operator
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: gausskit-operator}
subjects:
  - {kind: ServiceAccount, name: gausskit-operator, namespace: gausskit-system}

---
# Source: gausskit/templates/deployment.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: gausskit-operator
  namespace: gausskit-system
spec:
  # Failovers do not need the operator, so one replica is enough.
  replicas: 1
  strategy: {type: Recreate}
  selector:
    matchLabels: {app.kubernetes.io/name: gausskit-operator, app.kubernetes.io/instance: "gausskit"}
  template:
    metadata:
      labels: {app.kubernetes.io/name: gausskit-operator, app.kubernetes.io/instance: "gausskit"}
    spec:
      serviceAccountName: gausskit-operator
      securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
      imagePullSecrets: []
      nodeSelector: {}
      tolerations:
        - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 30}
        - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 30}
      containers:
        - name: operator
          image: "gausskit-operator:0.7.0"
          args:
            - "-image=gausskit-operator:0.7.0"
            - "-namespace="
            - "-log-level=info"
          ports:
            - {name: metrics, containerPort: 8080}
          livenessProbe: {httpGet: {path: /healthz, port: 8081}, timeoutSeconds: 5}
          resources: {"limits":{"memory":"256Mi"},"requests":{"cpu":"50m","memory":"64Mi"}}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
