// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package api

import (
	corev1 "k8s.io/api/core/v1"
	extensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Cluster is a highly available PostgreSQL or openGauss database.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:shortName=gk
// +kubebuilder:subresource:status
// +kubebuilder:subresource:scale:specpath=.spec.instances,statuspath=.status.instances,selectorpath=.status.selector
// +kubebuilder:printcolumn:name=Primary,type=string,JSONPath=.status.primary
// +kubebuilder:printcolumn:name=Members,type=string,JSONPath=.status.summary
// +kubebuilder:printcolumn:name=Health,type=string,JSONPath=`.status.conditions[?(@.type=="Healthy")].reason`
// +kubebuilder:printcolumn:name=Lag,type=string,JSONPath=.status.lag
// +kubebuilder:printcolumn:name=Spec,type=string,JSONPath=`.status.conditions[?(@.type=="Reconciled")].reason`
// +kubebuilder:printcolumn:name=Image,type=string,JSONPath=.status.database.image.name,priority=1
// +kubebuilder:printcolumn:name=Backup,type=date,JSONPath=.status.lastBackup,priority=1
// +kubebuilder:printcolumn:name=Age,type=date,JSONPath=.metadata.creationTimestamp
// +kubebuilder:validation:XValidation:rule="self.metadata.name.matches('^[a-z]([-a-z0-9]{0,38}[a-z0-9])?$')",message="the name must begin with a letter, and have at most 40 letters, digits and hyphens"
type Cluster struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	Spec Spec `json:"spec"`
	// +optional
	Status Status `json:"status,omitzero"`
}

// ClusterList is a list of clusters.
//
// +kubebuilder:object:root=true
type ClusterList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []Cluster `json:"items"`
}

// The values of Spec.Engine and Spec.DeletionPolicy.
const (
	PostgreSQL = "postgresql"
	OpenGauss  = "opengauss"

	Retain = "Retain"
	Delete = "Delete"
)

// The values of Spec.PrimaryUpdate, besides the default.
const (
	Supervised = "Supervised"
	Forced     = "Forced"
)

// Spec is the requested state of a cluster.
//
// +kubebuilder:validation:XValidation:rule="!has(self.backup) || !has(self.backupRepository)",message="set either backup or backupRepository"
// +kubebuilder:validation:XValidation:rule="!has(self.restore) || !has(self.standbyOf)",message="set either restore or standbyOf"
// +kubebuilder:validation:XValidation:rule="!has(self.partner) || !has(self.standbyOf)",message="set either partner or standbyOf"
// +kubebuilder:validation:XValidation:rule="self.engine == 'postgresql' || !(has(self.partner) || has(self.pooler) || has(self.storage.wal))",message="partner, pooler and storage.wal need the engine postgresql"
// +kubebuilder:validation:XValidation:rule="!has(self.restore) || has(self.restore.claimName) || has(self.restore.repository) || has(self.backupRepository)",message="restore needs a claimName, a repository or backupRepository"
// +kubebuilder:validation:XValidation:rule="self.engine == 'postgresql' || !((has(self.setup) && has(self.setup.sql)) || has(self.ldap) || has(self.standbyOf))",message="setup.sql, ldap and standbyOf need the engine postgresql"
type Spec struct {
	// The type of database server.
	// +kubebuilder:validation:Enum=postgresql;opengauss
	// +kubebuilder:default=postgresql
	// +kubebuilder:validation:XValidation:rule="self == oldSelf",message="the engine cannot be changed"
	Engine string `json:"engine,omitempty"`

	// The image with the database's programs. It needs a shell, but not gausskit. Changing it
	// upgrades the cluster.
	// +kubebuilder:validation:Pattern=`^\S+$`
	// +kubebuilder:validation:MaxLength=512
	Image string `json:"image"`

	// The number of members: 3 to 7, or 1 for a database without high availability.
	// +kubebuilder:default=3
	// +kubebuilder:validation:XValidation:rule="self == 1 || (self >= 3 && self <= 7)",message="must be 1, or 3 to 7; two members have no majority when one fails"
	// +kubebuilder:validation:XValidation:rule="self >= 3 || oldSelf < 3",message="cannot be lowered below 3, because commits wait for a standby"
	// +optional
	Instances int32 `json:"instances,omitempty"`

	// The volume of each member.
	Storage Storage `json:"storage"`

	// The database and the user in the Secret NAME-app.
	// +kubebuilder:default={}
	// +optional
	Application Application `json:"application,omitzero"`

	// Further roles. A role that is removed from this list is not dropped.
	// +listType=map
	// +listMapKey=name
	// +kubebuilder:validation:MaxItems=100
	Roles []Role `json:"roles,omitempty"`

	// Further databases. A database that is removed from this list is not dropped.
	// +listType=map
	// +listMapKey=name
	// +kubebuilder:validation:MaxItems=100
	Databases []Database `json:"databases,omitempty"`

	//lint:ignore SA1019 controller-gen 0.23 describes the successor in k8s.io/apiextensions-api as an object, which would refuse all values.

	// Server parameters, as strings, numbers or booleans.
	// +kubebuilder:validation:MaxProperties=500
	Parameters map[string]extensionsv1.JSON `json:"parameters,omitempty"`

	// The pg_hba.conf rules for clients. By default, any user can connect with TLS and a password.
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=200
	Access []string `json:"access,omitempty"`

	// Checks the passwords of some roles with an LDAP server.
	LDAP *LDAP `json:"ldap,omitempty"`

	// Runs PgBouncer behind the Service NAME-pooler. Its clients see no error during a planned change of primary.
	Pooler *Pooler `json:"pooler,omitempty"`

	// How quickly the members react to a failure.
	// +optional
	Settings Settings `json:"settings,omitzero"`

	// How a new database is created. It has no effect once the cluster has a database.
	// +optional
	Setup Setup `json:"setup,omitzero"`

	// Creates the cluster as a read-only standby of other PostgreSQL servers.
	StandbyOf *Source `json:"standbyOf,omitempty"`

	// The standby cluster that can replace this one. This cluster stops its writes when it sees that one promoted.
	Partner *Partner `json:"partner,omitempty"`

	// When the operator may move or restart the primary to apply a change. Automatic, the default: unless
	// that would lose a logical replication slot. Supervised: never. Forced: always.
	// +kubebuilder:validation:Enum=Automatic;Supervised;Forced
	PrimaryUpdate string `json:"primaryUpdate,omitempty"`

	// The servers' certificate.
	// +optional
	TLS TLS `json:"tls,omitzero"`

	// Archives the WAL and takes backups with pgBackRest or gs_probackup, which the image must have.
	BackupRepository *BackupRepository `json:"backupRepository,omitempty"`

	// Archives the WAL and takes scheduled backups on a shared volume.
	Backup *Backup `json:"backup,omitempty"`

	// Creates the database from a backup. It has no effect once the cluster has a database.
	Restore *Restore `json:"restore,omitempty"`

	// Whether the volumes and Secrets are kept when this resource is deleted or a member is removed.
	// +kubebuilder:validation:Enum=Retain;Delete
	// +kubebuilder:default=Retain
	DeletionPolicy string `json:"deletionPolicy,omitempty"`

	// How long a member's Pod may be unschedulable or stuck on an unreachable node before a new
	// member replaces it.
	// +kubebuilder:default="10m"
	ReplaceAfter *Duration `json:"replaceAfter,omitempty"`

	// The processor and memory of each member's database container.
	// +optional
	Resources corev1.ResourceRequirements `json:"resources,omitzero"`

	// Further settings of the members' Pods.
	// +optional
	Pod Pod `json:"pod,omitzero"`

	// Additions to the objects that the operator creates.
	// +optional
	Templates Templates `json:"templates,omitzero"`
}

// Duration is a time such as 90s, 10m or 2160h.
//
// +kubebuilder:validation:Type=string
// +kubebuilder:validation:MaxLength=12
// +kubebuilder:validation:XValidation:rule="self.matches('^([0-9]{1,5}(h|m|s))+$')",message="must be a time such as 90s, 10m or 2160h"
type Duration string

// Storage describes the volume that holds a member's data, WAL and copy of the store.
//
// +kubebuilder:validation:XValidation:rule="!has(self.maxSize) || !isQuantity(string(self.size)) || !isQuantity(string(self.maxSize)) || !quantity(string(self.maxSize)).isLessThan(quantity(string(self.size)))",message="maxSize must be at least size"
type Storage struct {
	// The size of the volume. It can only be raised.
	// +kubebuilder:validation:XValidation:rule="isQuantity(string(self)) && !quantity(string(self)).isLessThan(quantity('256Mi'))",message="must be a size of at least 256Mi, such as 10Gi"
	// +kubebuilder:validation:XValidation:rule="!isQuantity(string(self)) || !quantity(string(self)).isLessThan(quantity(string(oldSelf)))",message="volumes cannot shrink"
	Size resource.Quantity `json:"size"`
	// Lets the volumes grow up to this size when one has less than 15% free.
	// +kubebuilder:validation:XValidation:rule="isQuantity(string(self))",message="must be a size such as 100Gi"
	MaxSize *resource.Quantity `json:"maxSize,omitempty"`
	// The storage class of new volumes.
	ClassName *string `json:"className,omitempty"`

	// A second volume for each member's WAL. A member that has one keeps it.
	WAL *WALStorage `json:"wal,omitempty"`
}

// WALStorage describes the volume that holds a member's WAL.
type WALStorage struct {
	// The size of the volume. Existing volumes do not shrink.
	// +kubebuilder:validation:XValidation:rule="isQuantity(string(self)) && !quantity(string(self)).isLessThan(quantity('256Mi'))",message="must be a size of at least 256Mi, such as 10Gi"
	Size resource.Quantity `json:"size"`

	// The storage class of new volumes. The default is that of the data.
	ClassName *string `json:"className,omitempty"`
}

// Application describes the application's database and its owner.
type Application struct {
	// The name of the database.
	// +kubebuilder:default=app
	Database Identifier `json:"database,omitempty"`
	// The name of the role that owns the database.
	// +kubebuilder:default=app
	User RoleName `json:"user,omitempty"`
	// The Secret whose key "password" holds the user's password. By default, one is generated.
	PasswordSecret string `json:"passwordSecret,omitempty"`

	DatabaseOptions `json:",inline"`
}

// Identifier is the case-sensitive name of a database object.
//
// +kubebuilder:validation:MinLength=1
// +kubebuilder:validation:MaxLength=63
type Identifier string

// RoleName is the case-sensitive name of a role.
//
// +kubebuilder:validation:MinLength=1
// +kubebuilder:validation:MaxLength=63
// +kubebuilder:validation:XValidation:rule="!(self in ['postgres', 'omm', 'gausskit']) && !self.startsWith('pg_')",message="is reserved; use another name, with the option superuser if needed"
type RoleName string

// Role is a database role.
type Role struct {
	// The name of the role.
	Name RoleName `json:"name"`
	// The Secret whose key "password" holds the role's password.
	PasswordSecret string `json:"passwordSecret,omitempty"`
	// Options of CREATE ROLE. The default is login.
	// +listType=set
	// +kubebuilder:validation:items:Pattern=`^(no)?(login|superuser|createdb|createrole|replication|bypassrls|inherit)$`
	Options []string `json:"options,omitempty"`
	// The roles that are granted to this role. One that is removed from this list is revoked.
	// +listType=set
	MemberOf []string `json:"memberOf,omitempty"`
}

// Database is a database on the cluster's servers.
type Database struct {
	// The name of the database.
	Name Identifier `json:"name"`
	// The role that owns the database. The default is the superuser.
	Owner Identifier `json:"owner,omitempty"`

	DatabaseOptions `json:",inline"`
}

// DatabaseOptions are the settings of a database.
type DatabaseOptions struct {
	// The extensions to create in the database.
	// +listType=set
	Extensions []string `json:"extensions,omitempty"`
	// The SQL dialect of a new openGauss database.
	// +kubebuilder:validation:Enum=A;B;C;D;PG
	Compatibility string `json:"compatibility,omitempty"`
}

// TLS describes the servers' certificate.
type TLS struct {
	// The Secret with tls.crt, tls.key and ca.crt. By default, the operator issues a certificate.
	SecretName string `json:"secretName,omitempty"`
	// The lifetime of a certificate that the operator issues. It is renewed after two thirds of
	// that time. The default is 2160h, which is 90 days.
	// +kubebuilder:validation:XValidation:rule="!self.matches('^([0-9]{1,5}(h|m|s))+$') || duration(self) >= duration('10m')",message="must be at least 10m"
	Lifetime *Duration `json:"lifetime,omitempty"`
}

// Backup describes where and when backups are taken.
type Backup struct {
	// The ReadWriteMany volume claim that holds the backups and the WAL archive. Clusters can share one.
	// +kubebuilder:validation:MinLength=1
	ClaimName string `json:"claimName"`
	// When to take a backup, as a cron expression in UTC.
	// +kubebuilder:default="0 0 * * *"
	// +kubebuilder:validation:MaxLength=100
	// +kubebuilder:validation:XValidation:rule="self.matches('^(@[a-z]+( [0-9hms]+)?|[^ ]+( +[^ ]+){4})$')",message="must be a cron expression with five fields, such as '0 3 * * *'"
	Schedule string `json:"schedule,omitempty"`
	// The number of backups to keep.
	// +kubebuilder:default=7
	// +kubebuilder:validation:Minimum=1
	Keep int32 `json:"keep,omitempty"`
}

// Restore names the backup from which a cluster starts.
//
// +kubebuilder:validation:XValidation:rule="!has(self.claimName) || !(has(self.repository) || has(self.clusterNamespace) || has(self.archive) || has(self.backup))",message="repository, clusterNamespace, archive and backup cannot be combined with claimName"
type Restore struct {
	// The volume claim that holds the backups, if spec.backup has taken them.
	// +kubebuilder:validation:MinLength=1
	ClaimName string `json:"claimName,omitempty"`
	// The repository that holds the backups. The default is spec.backupRepository.
	Repository *Repository `json:"repository,omitempty"`
	// The namespace of the cluster that was backed up. The default is the namespace of this cluster.
	// +kubebuilder:validation:Pattern=`^[a-z0-9][-a-z0-9]{0,62}$`
	ClusterNamespace string `json:"clusterNamespace,omitempty"`
	// The archive to restore, as "gausskit backup list" names it, if the error of a restore asks for it.
	Archive string `json:"archive,omitempty"`
	// The label of the backup to start from, if the newest one before the time is damaged.
	Backup string `json:"backup,omitempty"`
	// The name of the cluster that was backed up. The default is the name of this cluster.
	// +kubebuilder:validation:Pattern=`^[a-z][-a-z0-9]{0,39}$`
	Cluster string `json:"cluster,omitempty"`
	// The time to recover to, such as 2026-03-14T09:30:00Z. The default is the end of the archive.
	Time *metav1.Time `json:"time,omitempty"`
	// The timeline to follow, if the error of a restore asks for it.
	// +kubebuilder:validation:Minimum=1
	Timeline int32 `json:"timeline,omitempty"`
	// The WAL position at which the restore may end although the archive goes on, as its error gives it.
	// +kubebuilder:validation:Pattern=`^[0-9A-F]{1,8}/[0-9A-F]{1,8}$`
	AcceptEnd string `json:"acceptEnd,omitempty"`
}

// Pod holds settings that are copied to the members' Pods.
type Pod struct {
	Labels            map[string]string `json:"labels,omitempty"`
	Annotations       map[string]string `json:"annotations,omitempty"`
	NodeSelector      map[string]string `json:"nodeSelector,omitempty"`
	PriorityClassName string            `json:"priorityClassName,omitempty"`
	// +listType=atomic
	Tolerations []corev1.Toleration `json:"tolerations,omitempty"`
	// +listType=atomic
	ImagePullSecrets []corev1.LocalObjectReference `json:"imagePullSecrets,omitempty"`
	// Replaces the default, which prefers a different node and zone for each member.
	Affinity *corev1.Affinity `json:"affinity,omitempty"`
	// Replaces the default, which is user and group 999. Set it to {} where the platform assigns them.
	SecurityContext *corev1.PodSecurityContext `json:"securityContext,omitempty"`
}
