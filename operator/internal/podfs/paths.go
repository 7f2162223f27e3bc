// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package podfs

import "time"

// The ports of a member.
const (
	DatabasePort = 5432
	HTTPPort     = 8008
	ReportPort   = 8009 // the container endpoints serves a [Report]
	StorePort    = 7379 // the first of three
)

// The mount points and files of a member's Pod.
const (
	Volume  = "/var/lib/gausskit" // the member's persistent volume
	DataDir = Volume + "/data"
	RunDir  = Volume + "/data.run"
	// WALVolume is a second persistent volume, if the member has one.
	WALVolume = "/var/lib/gausskit-wal"
	// RestoreID names the file by which the archive of a restored database differs from its source's.
	RestoreID = DataDir + "/gausskit.restored"
	// RestoreSource holds the directory that a restore has chosen, so that it reads the same archive.
	RestoreSource = Volume + "/restore-source"

	Tools    = "/gausskit-tools" // filled by the init containers
	Helper   = Tools + "/gausskit-pod"
	Gausskit = Tools + "/gausskit"
	Passwd   = Tools + "/passwd"
	// Hosts replaces /etc/hosts for openGauss, and lists the members' Pods. Before that server admits a
	// standby it looks up the standby's name, which would make a failover depend on DNS.
	Hosts = Tools + "/hosts"
	// PrivateTLS has copies of the certificate files, because openGauss must own them.
	PrivateTLS = Tools + "/tls"
	// Previous has the programs of the old major version during an upgrade.
	Previous = Tools + "/previous"

	// Shared is the only directory that the containers database and endpoints both have.
	Shared         = "/gausskit-shared"
	LibrariesFile  = Shared + "/libraries.json"
	WALProblemFile = Shared + "/wal-problem"

	Config  = "/etc/gausskit" // the Secret NAME-member
	Backups = "/backups"
	Restore = "/restore"
)

// The keys of the Secret NAME-member, besides the member files and the roles' passwords.
const (
	PeersFile           = "peers.json"
	ReplicationPassword = "replication-password"
	StoreSecret         = "store-secret"
	Certificate         = "tls.crt"
	Key                 = "tls.key"
	Authority           = "ca.crt"
	// Namespace holds the namespace for which the member files were written.
	Namespace = "namespace"
	// SourceAuthorities verifies both the members and the servers that a standby cluster follows.
	SourceAuthorities = "source-ca.crt"
	SetupSQL          = "setup.sql"
)

// TermAnnotation holds the term of the primary that last wrote an EndpointSlice.
const TermAnnotation = "gausskit.github.io/term"

// RepairedAnnotation marks an EndpointSlice that the operator maintains, until a primary writes it again.
const RepairedAnnotation = "gausskit.github.io/repaired"

// Report is what a Pod knows and the store does not.
type Report struct {
	// APIProblem says why this Pod could not update the Services if it were the primary.
	APIProblem string `json:"apiProblem,omitempty"`
	// WALProblem says why the WAL has stayed with the data, although the Pod has a volume for it.
	WALProblem string `json:"walProblem,omitempty"`
	// Libraries is set on a PostgreSQL primary or main standby.
	Libraries *Libraries `json:"libraries,omitempty"`
}

// Libraries lists the shared libraries that the databases use, by whether the image has them.
type Libraries struct {
	Present []string `json:"present,omitempty"`
	Missing []string `json:"missing,omitempty"`
}

// Peer is an entry of [PeersFile].
type Peer struct {
	Name      string `json:"name"`
	ServiceIP string `json:"serviceIP"`
	PodIP     string `json:"podIP,omitempty"`
	Node      string `json:"node,omitempty"`
}

// Probe is what "gausskit-pod probe" finds in an image and its backup volumes.
type Probe struct {
	Major string `json:"major,omitempty"`
	Libc  string `json:"libc,omitempty"`
	// LastBackup is the end of the newest backup under the cluster's name, if there is one.
	LastBackup time.Time `json:"lastBackup,omitzero"`
	// Problem says why the image or a volume cannot be used.
	Problem string `json:"problem,omitempty"`
}

// PoolerFile is the key of the Secret NAME-pooler that holds a [Pooler].
const PoolerFile = "pooler.json"

// Pooler is the configuration of the pooler's Pods.
type Pooler struct {
	Members     []string `json:"members"` // the addresses of their Services
	Users       []byte   `json:"users"`   // lines of PgBouncer's auth_file
	PoolSize    int32    `json:"poolSize"`
	MaxClients  int32    `json:"maxClients"`
	Certificate string   `json:"certificate"` // a hash, so that a renewal causes a reload
}
