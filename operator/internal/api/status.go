// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package api

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// The types of a cluster's conditions.
const (
	Ready      = "Ready"      // the write Service leads to a primary that commits
	Healthy    = "Healthy"    // all members work, and there is no alarm
	Reconciled = "Reconciled" // the spec is in effect
)

// Status is the observed state of a cluster.
type Status struct {
	// The generation of the spec that this status describes.
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
	// Ready: the write Service leads to a primary that commits. Healthy: all members work, and there
	// is no alarm. Reconciled: the spec is in effect.
	// +listType=map
	// +listMapKey=type
	Conditions []metav1.Condition `json:"conditions,omitempty"`
	// The Pod of the primary.
	Primary string `json:"primary,omitempty"`
	// The number of members.
	Instances int32 `json:"instances,omitempty"`
	// The number of working members and of all members, such as 2/3.
	Summary string `json:"summary,omitempty"`
	// The label selector of the members' Pods.
	Selector string `json:"selector,omitempty"`
	// An upper bound of the standbys' replication lag.
	Lag string `json:"lag,omitempty"`
	// When the latest backup ended.
	LastBackup *metav1.Time `json:"lastBackup,omitempty"`
	// The members.
	// +listType=map
	// +listMapKey=name
	Members []Member `json:"members,omitempty"`
	// What the volumes hold.
	Database *Installation `json:"database,omitempty"`
}

// Member is the state of one member.
type Member struct {
	// The name of the member's Pod, Service and volume claim.
	Name string `json:"name"`
	// The server's role.
	Role string `json:"role,omitempty"`
	// The version of the running server.
	Version string `json:"version,omitempty"`
	// Why the member does not work. It is empty for a working member.
	Problem string `json:"problem,omitempty"`
}

// Installation describes the database in a cluster's volumes. Each volume claim has a copy in an
// annotation, from which a recreated resource continues.
type Installation struct {
	// Whether the members have created the database.
	Created bool `json:"created,omitempty"`
	// Whether the store has the cluster's parameters. Until then they are in the member files.
	Configured bool `json:"configured,omitempty"`
	// The type of database server.
	Engine string `json:"engine"`
	// The image that has passed the checks, and whose major version the data has.
	Image Image `json:"image"`
	// The backup volume claim that has passed the checks.
	BackupClaim string `json:"backupClaim,omitempty"`
	// Whether the image has passed the checks for a backup repository.
	Repository bool `json:"repository,omitempty"`
	// The directory that those checks have created, unless the repository is an object store.
	Directory string `json:"directory,omitempty"`

	// Whether Pods without spec.resources get the default requests.
	DefaultRequests bool `json:"defaultRequests,omitempty"`
	// The values of spec.settings that the store has.
	// +optional
	Settings Settings `json:"settings,omitzero"`
	// Whether this is a standby cluster.
	Standby bool `json:"standby,omitempty"`
	// Whether spec.standbyOf.promote has taken effect, and must not be applied again.
	Promoted bool `json:"promoted,omitempty"`
	// Whether the source accepted writes despite sourceStopped and force.
	Refuted bool `json:"refuted,omitempty"`

	// A hash of the spec's restore section that has passed the checks.
	Restore string `json:"restore,omitempty"`
	// The image of a major upgrade that has not finished.
	Next *Image `json:"next,omitempty"`
	// Whether the members may have been asked to run that upgrade.
	Upgrading bool `json:"upgrading,omitempty"`
}

// Image describes a database image that has been checked.
type Image struct {
	// The reference from the spec.
	Name string `json:"name"`
	// The major version, such as 18 for PostgreSQL or 7.0 for openGauss.
	Major string `json:"major"`
	// The C library, which determines the order of text in indexes.
	Libc string `json:"libc,omitempty"`
	// When the image was accepted.
	Since metav1.Time `json:"since"`
}
