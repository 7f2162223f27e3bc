{{- $kind := ternary "ClusterRole" "Role" (empty .Values.watchNamespace) -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ .Release.Name }}-operator
  namespace: {{ .Release.Namespace }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}
metadata:
  name: {{ .Release.Name }}-operator
  {{- with .Values.watchNamespace }}
  namespace: {{ . }}
  {{- end }}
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
  {{- if not .Values.watchNamespace }}
  # For the zones of the members.
  - {apiGroups: [""], resources: [nodes], verbs: [get]}
  # To stop no member for a WAL volume that it cannot get.
  - {apiGroups: [storage.k8s.io], resources: [storageclasses], verbs: [get]}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}Binding
metadata:
  name: {{ .Release.Name }}-operator
  {{- with .Values.watchNamespace }}
  namespace: {{ . }}
  {{- end }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: {{ $kind }}, name: {{ .Release.Name }}-operator}
subjects:
  - {kind: ServiceAccount, name: {{ .Release.Name }}-operator, namespace: {{ .Release.Namespace }}}
