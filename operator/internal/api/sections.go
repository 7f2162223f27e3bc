// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package api

import "k8s.io/apimachinery/pkg/runtime"

// Settings are cluster settings. One that is not set here can be changed with "gausskit edit-config".
type Settings struct {
	// The lifetime of the primary's lease in the store. The default is 5s.
	TTL *Duration `json:"ttl,omitempty"`
	// How long a standby waits for the primary before it suspects a failure. The default is 1s.
	SuspectAfter *Duration `json:"suspectAfter,omitempty"`
}

// Setup describes a new database.
type Setup struct {
	// A locale that the image has, such as en_US.UTF-8 or C.UTF-8. The default is C.
	// +kubebuilder:validation:Pattern=`^[-\w.@]+$`
	Locale string `json:"locale,omitempty"`
	// The encoding. The default is UTF8.
	// +kubebuilder:validation:Pattern=`^[-\w]+$`
	Encoding string `json:"encoding,omitempty"`
	// A psql script that the superuser runs in the application's database, before clients can connect.
	// +kubebuilder:validation:MaxLength=100000
	SQL string `json:"sql,omitempty"`
}

// LDAP describes a server that finds a user's entry, and checks the password by binding as that entry.
//
// +kubebuilder:validation:XValidation:rule="has(self.bindDN) == has(self.passwordSecret)",message="set both bindDN and passwordSecret, or neither"
type LDAP struct {
	// The role whose members log in through LDAP, with TLS, to any database and from any address.
	Role RoleName `json:"role"`
	// The server, as ldaps://HOST[:PORT], or as ldap://HOST[:PORT] for StartTLS.
	// +kubebuilder:validation:Pattern=`^ldaps?://[-\w.]+(:[1-9][0-9]{0,4})?/?$`
	URL string `json:"url"`
	// Where the search for a user begins.
	// +kubebuilder:validation:MinLength=1
	BaseDN string `json:"baseDN"`
	// The search filter. The default is (uid=$username).
	Filter string `json:"filter,omitempty"`
	// The account that searches. By default, the search is anonymous.
	BindDN string `json:"bindDN,omitempty"`
	// The Secret whose key "password" holds that account's password.
	PasswordSecret string `json:"passwordSecret,omitempty"`
	// The Secret whose key "ca.crt" verifies the server. By default, the image's authorities do.
	CASecret string `json:"caSecret,omitempty"`
}

// Source describes the servers that a standby cluster follows.
type Source struct {
	// The name of the other cluster, for messages.
	// +kubebuilder:default=source
	// +kubebuilder:validation:Pattern=`^[a-z][-a-z0-9]{0,39}$`
	Cluster string `json:"cluster,omitempty"`
	// All servers as HOST:PORT, or one address that always leads to the primary.
	// +listType=atomic
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=16
	// +kubebuilder:validation:items:Pattern=`^\S+:[0-9]{1,5}$`
	Addresses []string `json:"addresses"`
	// The Secret whose key "password" holds the password of the role gausskit on those servers.
	// +kubebuilder:validation:MinLength=1
	PasswordSecret string `json:"passwordSecret"`
	// The Secret whose key "ca.crt" verifies those servers.
	// +kubebuilder:validation:MinLength=1
	CASecret string `json:"caSecret"`
	// Promotes this cluster, once.
	Promote *Promotion `json:"promote,omitempty"`
}

// Partner describes the standby cluster of another site.
type Partner struct {
	// The name of the other cluster, for messages.
	// +kubebuilder:validation:Pattern=`^[a-z][-a-z0-9]{0,39}$`
	Cluster string `json:"cluster"`

	// All of its servers as HOST:PORT, or the address of its write Service.
	// +listType=set
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=16
	// +kubebuilder:validation:items:Pattern=`^\S+:[0-9]{1,5}$`
	Addresses []string `json:"addresses"`

	// The Secret whose key "ca.crt" verifies those servers.
	// +kubebuilder:validation:MinLength=1
	CASecret string `json:"caSecret"`
}

// Promotion has the conditions for promoting a standby cluster.
//
// +kubebuilder:validation:XValidation:rule="(has(self.sourceStopped) && self.sourceStopped) || (has(self.force) && self.force)",message="confirm with sourceStopped that the source accepts no more writes, or set force"
type Promotion struct {
	// Confirms that no server of the source accepts writes, now or later. The promotion waits while one does.
	SourceStopped bool `json:"sourceStopped,omitempty"`
	// The end of the source's WAL. The promotion waits until this cluster has it.
	// +kubebuilder:validation:Pattern=`^[0-9A-F]{1,8}/[0-9A-F]{1,8}$`
	UpTo string `json:"upTo,omitempty"`
	// Promotes although the source has not handed over, or does not answer. Both clusters may then accept
	// writes, and WAL may be missing. sourceStopped and upTo still apply if they are set.
	Force bool `json:"force,omitempty"`
}

// Repository is where backups and WAL are kept.
//
// +kubebuilder:validation:XValidation:rule="self.location.startsWith('s3://') == has(self.s3)",message="set s3 if and only if the location begins with s3://"
type Repository struct {
	// s3://BUCKET[/PREFIX], or a shared directory that templates.pod mounts. A cluster uses NAMESPACE/NAME below it.
	// +kubebuilder:validation:Pattern=`^(s3://|/)\S+$`
	// +kubebuilder:validation:MaxLength=512
	Location string `json:"location"`
	// The object store.
	S3 *S3 `json:"s3,omitempty"`
}

// S3 describes the access to an object store.
type S3 struct {
	// The Secret with the keys AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
	// +kubebuilder:validation:MinLength=1
	SecretName string `json:"secretName"`
	// The server, as https://HOST[:PORT]. The default is that of AWS for the region.
	Endpoint string `json:"endpoint,omitempty"`
	// The bucket's region.
	Region string `json:"region,omitempty"`
	// Whether the bucket's name is part of the path or of the host name.
	// +kubebuilder:validation:Enum=path;host
	Addressing string `json:"addressing,omitempty"`
	// The Secret whose key "ca.crt" verifies the server. By default, the image's authorities do.
	CASecret string `json:"caSecret,omitempty"`
}

// BackupRepository describes where backups are kept, and for how long.
type BackupRepository struct {
	Repository `json:",inline"`

	// How far back a restore can go, such as 14d or 4w.
	// +kubebuilder:validation:Pattern=`^[1-9][0-9]{0,3}[dw]$`
	Retention string `json:"retention"`
	// When to take a full backup, as a cron expression in UTC. The default is @weekly.
	Full string `json:"full,omitempty"`
	// When to take an incremental backup, or "off". The default is @daily.
	Incremental string `json:"incremental,omitempty"`
	// When to verify the newest backup by restoring it, or "off". The default is Sundays at 12:00 UTC.
	Verify string `json:"verify,omitempty"`
}

// Templates are strategic merge patches with metadata and spec, as "kubectl patch" takes them.
type Templates struct {
	// For each member's Pod. The server runs in the container "database".
	// +kubebuilder:pruning:PreserveUnknownFields
	Pod *runtime.RawExtension `json:"pod,omitempty"`
	// For each member's volume claim. A claim that has a volume gets only the metadata.
	// +kubebuilder:pruning:PreserveUnknownFields
	Claim *runtime.RawExtension `json:"claim,omitempty"`
	// For the Service NAME-rw.
	// +kubebuilder:pruning:PreserveUnknownFields
	WriteService *runtime.RawExtension `json:"writeService,omitempty"`
	// For the Service NAME-ro.
	// +kubebuilder:pruning:PreserveUnknownFields
	ReadService *runtime.RawExtension `json:"readService,omitempty"`
}

// Pooler describes PgBouncer in transaction mode. The roles of the spec that have a password can log in.
type Pooler struct {
	// An image with PgBouncer 1.18 or later in PATH. Changing it disconnects the clients.
	// +kubebuilder:validation:Pattern=`^\S+$`
	// +kubebuilder:validation:MaxLength=512
	Image string `json:"image"`

	// The number of Pods.
	// +kubebuilder:default=2
	// +kubebuilder:validation:Minimum=1
	Instances int32 `json:"instances,omitempty"`

	// The most connections that a Pod opens to the primary, for each pair of a role and a database.
	// +kubebuilder:default=20
	// +kubebuilder:validation:Minimum=1
	PoolSize int32 `json:"poolSize,omitempty"`

	// The most clients that a Pod admits.
	// +kubebuilder:default=1000
	// +kubebuilder:validation:Minimum=1
	MaxClients int32 `json:"maxClients,omitempty"`

	// A strategic merge patch for the Pods, whose container is "pooler". Changing it disconnects the clients.
	// +kubebuilder:pruning:PreserveUnknownFields
	Template *runtime.RawExtension `json:"template,omitempty"`
}
