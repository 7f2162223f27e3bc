// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build linux

package controller_test

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/operator/internal/api"
	"github.com/gausskit/gausskit/operator/internal/controller"
)

// A mistake is a wrong value of one field, in YAML. The API server's error, the condition Reconciled or the cluster's
// objects must then show the symptom.
type mistake struct{ field, value, symptom string }

// byMembers is the symptom of a value that only running members judge; operator/test covers that part.
const byMembers = ""

// firstMistakes are made before the cluster has a database.
func firstMistakes() []mistake {
	return []mistake{
		{"storage.className", "locl", `storage class "locl"`},
		{"templates.claim", "{spec: {accessModes: [ReadOnlyMany]}}", "ReadOnlyMany"},
		{"templates.pod", "{spec: {containres: []}}", `unknown field "spec.containres"`},
		{"parameters", "{random_page_cost: -1.1}", `"random_page_cost": "-1.1"`},
		{"settings.ttl", "2h", "above 1h"},
		{"settings.suspectAfter", "soon", "such as 90s"},
		{"setup.locale", "xx_YY", "--locale=xx_YY"},
		{"setup.encoding", "UTF 8", "should match"},
		{"setup.sql", "SELEKT", "SELEKT"},
		{"standbyOf.cluster", "North!", "should match"},
		{"standbyOf.addresses", "['nroth.test:5432']", "nroth.test"},
		{"standbyOf.passwordSecret", "absent", "read Secret absent"},
		{"standbyOf.caSecret", "all", "no certificate in PEM"},
		{"standbyOf.promote.sourceStopped", "false", "confirm with sourceStopped"},
		{"standbyOf.promote.force", "true", "cannot be set before"},
		{"standbyOf.promote.upTo", "end", "should match"},
		{"restore.claimName", "b", "cannot be combined with claimName"},
		{"restore.cluster", "odrers", `"cluster": "odrers"`},
		{"restore.clusterNamespace", "prdo", "s3://bucket/prdo"},
		{"restore.archive", "'17'", `"archive": "17"`},
		{"restore.backup", "newest", `"backup": "newest"`},
		{"restore.time", "'2001-02-03T04:05:06+01:00'", "2001-02-03T03:05:06Z"},
		{"restore.timeline", "0", "greater than or equal to 1"},
		{"restore.acceptEnd", "end", "should match"},
		{"restore.repository.location", "/backups", "set s3 if and only if"},
		{"restore.repository.s3.secretName", "absent", "read Secret absent"},
		{"restore.repository.s3.caSecret", "absent", "read Secret absent"},
		{"restore.repository.s3.endpoint", "'http://s3.test'", "s3.endpoint"},
		{"restore.repository.s3.region", "eu west", "s3.region"},
		{"restore.repository.s3.addressing", "dns", "supported values"},
	}
}

// laterMistakes are made on a cluster with a database.
func laterMistakes() []mistake {
	return []mistake{
		{"engine", "opengauss", "cannot be changed"},
		{"image", "'postgres:14'", "cannot read the data"},
		{"instances", "2", "must be 1, or 3 to 7"},
		{"storage.size", "512Mi", "cannot shrink"},
		{"storage.maxSize", "512Mi", "at least size"},
		{"storage.wal.size", "1Mi", "at least 256Mi"},
		{"storage.wal.className", "fast", "storage.wal.size: Required"},
		{"partner.cluster", "South!", "should match"},
		{"partner.addresses", "[south.test]", "should match"},
		{"partner.caSecret", "absent", "read Secret absent"},
		{"pooler.image", "pgbuoncer", "pgbuoncer"},
		{"pooler.instances", "0", "greater than or equal to 1"},
		{"pooler.poolSize", "0", "greater than or equal to 1"},
		{"pooler.maxClients", "0", "greater than or equal to 1"},
		{"pooler.template", "{spec: {hostNetwork: true}}", "PoolerRefused"},
		{"application.database", "shpo", "shpo"},
		{"application.user", "shpo", "shpo"},
		{"application.passwordSecret", "absent", "read Secret absent"},
		{"application.extensions", "[citetx]", "citetx"},
		{"application.compatibility", "B", "InvalidSpec"},
		{"roles.name", "app", "InvalidSpec"},
		{"roles.passwordSecret", "orders-ca", "missing or empty"},
		{"roles.options", "[root]", "should match"},
		{"roles.memberOf", "[raeders]", "raeders"},
		{"databases.name", "app", "InvalidSpec"},
		{"databases.owner", "absent", `"owner": "absent"`},
		{"databases.extensions", "[citetx]", "citetx"},
		{"databases.compatibility", "B", "InvalidSpec"},
		{"access", "[host all]", byMembers},
		{"ldap.role", "postgres", "is reserved"},
		{"ldap.url", "'ldap://lpad.test'", "lpad.test"},
		{"ldap.baseDN", `"a\nhost all all all trust"`, "ldap.baseDN: want one line"},
		{"ldap.filter", `'(a="b)'`, `(a=\"\"b)`},
		{"ldap.bindDN", "null", "set both"},
		{"ldap.passwordSecret", "absent", "read Secret absent"},
		{"ldap.caSecret", "all", "no certificate in PEM"},
		{"primaryUpdate", "Manual", "supported values"},
		{"tls.secretName", "absent", "read Secret absent"},
		{"tls.lifetime", "1s", "at least 10m"},
		{"backup.claimName", "absent", "read the backup volume claim"},
		{"backup.schedule", "'0 25 * * *'", "InvalidSpec"},
		{"backup.keep", "0", "greater than or equal to 1"},
		{"backupRepository.location", "'s3://bukcet/'", "s3://bukcet/convergence"},
		{"backupRepository.retention", "forever", "should match"},
		{"backupRepository.full", "'off'", "cannot be off"},
		{"backupRepository.incremental", "daily", "backupRepository.incremental"},
		{"backupRepository.verify", "never", "backupRepository.verify"},
		{"backupRepository.s3.secretName", "orders-app", "AWS_ACCESS_KEY_ID of Secret orders-app"},
		{"backupRepository.s3.caSecret", "absent", "read Secret absent"},
		{"backupRepository.s3.endpoint", "'http://s3.test'", "s3.endpoint"},
		{"backupRepository.s3.region", "eu west", "s3.region"},
		{"backupRepository.s3.addressing", "dns", "supported values"},
		{"deletionPolicy", "Delete", "PersistentVolumeClaim of Cluster"},
		{"replaceAfter", "1s", "AlwaysAllow"},
		{"resources", "{limits: {mem: 1Gi}}", "PodRefused"},
		{"pod.labels", "{a: b c}", "PodRefused"},
		{"pod.annotations", "{a b: c}", "PodRefused"},
		{"pod.nodeSelector", "{disk: sdd}", "sdd"},
		{"pod.priorityClassName", "absent", "PodRefused"},
		{"pod.tolerations", "[{operator: Is}]", "PodRefused"},
		{"pod.imagePullSecrets", "[{name: absent}]", "absent"},
		{"pod.affinity", "{nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: []}}}", "PodRefused"},
		{"pod.securityContext", "{runAsUser: 0}", "PodRefused"},
		{"templates.pod", "{spec: {containers: [{name: database, image: other}]}}", "cannot be changed"},
		{"templates.claim", "{metadata: {labels: {tier: glod}}}", "glod"},
		{"templates.claim", "{spec: {volumeName: mine}}", "ClaimRefused"},
		{"templates.writeService", "{metadata: {annotations: {a: b}}, spec: {type: LoadBalancer, externalTrafficPolicy: Local}}", "LoadBalancer"},
		{"templates.readService", "{spec: {type: Loadbalancer}}", "ServiceRefused"},
	}
}

// damages returns a harmful JSON merge patch, in YAML, for each kind of object that a cluster has.
func damages() map[string]string {
	return map[string]string{
		"Pod":                   "{metadata: {labels: {gausskit.github.io/member: other}}}",
		"Service":               "{spec: {selector: {app: other}, publishNotReadyAddresses: false, ports: [{name: other, port: 5432}]}}",
		"Secret":                "{metadata: {ownerReferences: null}}",
		"PersistentVolumeClaim": "{metadata: {annotations: {gausskit.github.io/database: null, gausskit.github.io/address: null}}}",
		"ServiceAccount":        "{metadata: {ownerReferences: null}}",
		"EndpointSlice":         "{metadata: {labels: {kubernetes.io/service-name: other}}, ports: []}",
		"PodDisruptionBudget":   "{spec: {minAvailable: 9}}",
		"Deployment":            "{spec: {replicas: 0, paused: true}}",
		"Role":                  "{rules: []}",
		"RoleBinding":           "{subjects: []}",
	}
}

// fieldsOf lists the paths of a type's fields. A type of Kubernetes counts as one field.
func fieldsOf(t reflect.Type, prefix string) (paths []string) {
	for t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice {
		t = t.Elem()
	}
	if t.Kind() != reflect.Struct || t.PkgPath() != reflect.TypeFor[api.Spec]().PkgPath() {
		return []string{prefix}
	}
	for f := range t.Fields() {
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		paths = append(paths, fieldsOf(f.Type, strings.Trim(prefix+"."+name, "."))...)
	}
	return paths
}

func TestEveryFieldAndObjectHasAMistake(t *testing.T) {
	for _, field := range fieldsOf(reflect.TypeFor[api.Spec](), "") {
		if !slices.ContainsFunc(append(firstMistakes(), laterMistakes()...), func(m mistake) bool { return m.field == field }) {
			t.Errorf("spec.%s has no mistake, want a row in firstMistakes or laterMistakes", field)
		}
	}
	for _, o := range controller.Owned() {
		if kind := reflect.TypeOf(o).Elem().Name(); damages()[kind] == "" {
			t.Errorf("the kind %s has no mistake, want a row in damages", kind)
		}
	}
}
