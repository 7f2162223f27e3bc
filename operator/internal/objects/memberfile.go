// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package objects

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net"
	"net/url"
	"path"
	"strconv"
	"strings"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/ha/params"
	"github.com/gausskit/gausskit/operator/internal/api"
	"github.com/gausskit/gausskit/operator/internal/podfs"
)

// DefaultLifetime is the lifetime of a server certificate that the operator issues.
const DefaultLifetime = 90 * 24 * time.Hour

// Address holds the addresses of a member.
type Address struct {
	Number    int
	ServiceIP string
	PodIP     string // empty while the member has no running Pod
	// LacksBackups is true if the member's Pod was created without the backup volume.
	LacksBackups bool
}

// StorePeers returns the nodes of a cluster's embedded store.
func StorePeers(c *api.Cluster, members []Address) (peers []control.Peer) {
	for _, m := range members {
		peers = append(peers, control.Peer{Name: string(MemberID(c, m.Number)), Host: m.ServiceIP, Port: podfs.StorePort})
	}
	return peers
}

// PasswordFile returns the key of a role's password in the members' Secret. A role's name can contain
// characters that a key cannot.
func PasswordFile(role api.RoleName) string { return "password-" + Hash(role) }

// AddMemberFiles puts the member files and the list of peers into files, which holds the previous
// contents of the members' Secret. If the spec's roles, databases or backups are invalid, it returns
// an error and keeps their previous values, so that members can still be added and replaced.
func AddMemberFiles(files map[string][]byte, c *api.Cluster, members []Address) error {
	var previous member.Config
	for name, text := range files {
		if strings.HasPrefix(name, "member-") {
			_ = json.Unmarshal(text, &previous) // all files have the same values; without them, none are kept
			delete(files, name)
		}
	}
	var invalid error
	peers := []podfs.Peer{}
	for _, m := range members {
		peers = append(peers, podfs.Peer{Name: Name(c, strconv.Itoa(m.Number)), ServiceIP: m.ServiceIP, PodIP: m.PodIP})
		cfg := memberFile(c, m, members, files)
		if err := cfg.Validate(); err != nil {
			invalid, cfg.Setup.Roles, cfg.Setup.Databases = err, previous.Setup.Roles, previous.Setup.Databases
			if cfg.BackupSchedule != "" {
				cfg.BackupSchedule = previous.BackupSchedule
			}
		}
		text, err := json.MarshalIndent(cfg, "", "  ")
		if err != nil {
			return fmt.Errorf("format the file of member %s: %w", cfg.Name, err)
		}
		files[memberFileName(m.Number)] = text
	}
	files[podfs.PeersFile], _ = json.Marshal(peers) // plain strings
	return invalid
}

func memberFile(c *api.Cluster, self Address, members []Address, files map[string][]byte) member.Config {
	file := func(key string) member.Secret { return member.Secret{File: path.Join(podfs.Config, key)} }
	store := &member.Embedded{Secret: file(podfs.StoreSecret), Listen: "0.0.0.0"}
	if isIPv6(self.ServiceIP) {
		store.Listen = "::"
	}
	for _, p := range StorePeers(c, members) {
		store.Peers = append(store.Peers, p.String())
	}
	cfg := member.Config{
		Cluster: c.Name, Name: MemberID(c, self.Number), Address: databaseAddress(self.ServiceIP), DataDir: podfs.DataDir,
		Store:       member.Store{Embedded: store},
		Replication: member.Replication{Password: file(podfs.ReplicationPassword)},
		Server:      member.Server{Listen: "*", Parameters: tlsParameters(podfs.Config)},
		Setup:       setup(c, files),
		// Nodes fail in series during an incident, and a paused cluster would wait for a person.
		Settings: ha.Settings{FailoverLimit: -1},
		// Without clients, the API accepts no operation. Access to "kubectl exec" decides those.
		HTTP: member.HTTP{OpenRead: true, Hosts: hostNames(c, strconv.Itoa(self.Number))},
		Log:  member.Log{Server: true}, Watch: true,

		CertificateWarning: ha.Duration(c.Spec.TLS.Lifetime.Or(DefaultLifetime) / 6),
	}
	if c.Spec.Instances > 1 {
		cfg.Settings.Durability = Durability()
	}
	if c.Spec.Engine == api.OpenGauss {
		useOpenGauss(&cfg, c, self, members)
	} else {
		cfg.Replication.Networks = []string{"all"} // the range of the Pods' addresses is unknown
		cfg.Replication.Params = map[string]string{"sslmode": "verify-ca", "sslrootcert": file(podfs.Authority).File}
		cfg.Setup.InitOptions = []string{"--data-checksums"}
	}
	if r := c.Spec.Restore; r != nil && !c.Status.Database.Created {
		cfg.Setup.Restore = member.Restore{Run: append([]string{podfs.Helper, "restore"}, restoreFlags(c)...), WALCommand: podfs.Helper + " fetch %f %p"}
		cfg.Setup.Restore.Timeline, cfg.Setup.Restore.AcceptEnd = int(r.Timeline), r.AcceptEnd
		if r.Time != nil {
			cfg.Setup.Restore.Time = r.Time.UTC().Format(time.RFC3339)
		}
	}
	if c.Spec.Backup != nil && c.Status.Database.BackupClaim != "" && !self.LacksBackups {
		addBackups(&cfg, c)
	}
	if !c.Status.Database.Configured {
		// A restored server may not start without them, and a new one would need a restart.
		shared := Parameters(c)
		for _, name := range shared.Restricted() {
			delete(shared.Parameters, name)
		}
		cfg.Server.Parameters = shared.Under(params.Set{Parameters: cfg.Server.Parameters}).Parameters
	}
	return cfg
}

// Durability returns the setting of a cluster with at least three members.
func Durability() ha.Durability { return ha.Durability{K: 1, Quorum: true} }

// useOpenGauss switches to the Pods' addresses, because the servers compare the source of a
// connection with their replication channels. A member without a Pod keeps a channel to its Service.
func useOpenGauss(cfg *member.Config, c *api.Cluster, self Address, members []Address) {
	cfg.Engine, cfg.Server.Parameters = member.OpenGauss, tlsParameters(podfs.PrivateTLS)
	cfg.Server.Parameters["log_hostname"] = "off" // otherwise every connection waits for DNS, also a standby's
	cfg.Address = databaseAddress(cmp.Or(self.PodIP, self.ServiceIP))
	for _, m := range members {
		if m.Number != self.Number {
			cfg.Replication.Peers = append(cfg.Replication.Peers, member.Peer{Name: MemberID(c, m.Number), Address: databaseAddress(cmp.Or(m.PodIP, m.ServiceIP))})
		}
	}
}

func databaseAddress(ip string) string { return net.JoinHostPort(ip, strconv.Itoa(podfs.DatabasePort)) }

func tlsParameters(dir string) map[string]string {
	return map[string]string{
		"ssl": "on", "ssl_cert_file": path.Join(dir, podfs.Certificate), "ssl_key_file": path.Join(dir, podfs.Key), "ssl_ca_file": path.Join(dir, podfs.Authority),
	}
}

// setup leaves out the password of a role whose Secret has never existed.
func setup(c *api.Cluster, files map[string][]byte) member.Setup {
	app := c.Spec.Application
	s := member.Setup{Reconcile: true, Existing: c.Status.Database.Created}
	for _, r := range Roles(c) {
		role := member.Role{Name: string(r.Name), Options: r.Options, MemberOf: r.MemberOf}
		if key := PasswordFile(r.Name); files[key] != nil {
			role.Password.File = path.Join(podfs.Config, key)
		}
		s.Roles = append(s.Roles, role)
	}
	own := api.Database{Name: app.Database, Owner: api.Identifier(app.User), DatabaseOptions: app.DatabaseOptions}
	for _, d := range append([]api.Database{own}, c.Spec.Databases...) {
		s.Databases = append(s.Databases, member.Database{Name: string(d.Name), Owner: string(d.Owner), Extensions: d.Extensions, Compatibility: d.Compatibility})
	}
	return s
}

// Roles returns the application's user, followed by the other roles.
func Roles(c *api.Cluster) []api.Role {
	app := api.Role{Name: c.Spec.Application.User, PasswordSecret: c.Spec.Application.PasswordSecret}
	return append([]api.Role{app}, c.Spec.Roles...)
}

func addBackups(cfg *member.Config, c *api.Cluster) {
	b := c.Spec.Backup
	repository := "-repository=" + path.Join(podfs.Backups, c.Name)
	command := func(name string, args ...string) []string {
		return append([]string{podfs.Helper, name, repository, "-id-file=" + podfs.RestoreID}, args...)
	}
	cfg.Backup.Run = command("backup", "-engine="+c.Spec.Engine, fmt.Sprint("-keep=", b.Keep))
	cfg.BackupSchedule = b.Schedule
	// These must not name the data directory, which the other commands do to show that they read the restore ID.
	cfg.BackupVerify = member.BackupVerify{Run: []string{podfs.Helper, "restore", repository}, WALCommand: podfs.Helper + " fetch " + repository + " %f %p"}
	cfg.Server.Parameters["archive_mode"] = "on"
	cfg.Server.Parameters["archive_command"] = strings.Join(command("archive", "%p", "%f"), " ")
	if c.Spec.Engine == api.PostgreSQL {
		cfg.Server.Parameters["restore_command"] = strings.Join(command("fetch", "%f", "%p"), " ")
	}
}

// Parameters returns the parameters and rules that all members share.
func Parameters(c *api.Cluster) params.Set {
	set := params.Set{Parameters: map[string]string{}, Access: c.Spec.Access}
	if c.Spec.Backup != nil {
		set.Parameters["archive_timeout"] = "60" // limits how long a commit stays unarchived
	}
	for name, value := range c.Spec.Parameters {
		set.Parameters[strings.ToLower(name)] = value.String()
	}
	switch {
	case len(set.Access) > 0:
	case c.Spec.Engine == api.OpenGauss:
		set.Access = []string{"hostssl all all 0.0.0.0/0 sha256", "hostssl all all ::/0 sha256"}
	default:
		set.Access = []string{"hostssl all all all scram-sha-256"}
	}
	return set
}

// hostNames returns the DNS names of one of a cluster's Services.
func hostNames(c *api.Cluster, suffix string) []string {
	short := Name(c, suffix) + "." + c.Namespace
	return []string{Name(c, suffix), short, short + ".svc", short + ".svc.cluster.local"}
}

// CertificateNames returns the names and addresses that clients use to reach a cluster. A new name
// would restart all servers of openGauss, so its certificate does not list the members.
func CertificateNames(c *api.Cluster, members []Address) []string {
	names := append(hostNames(c, Write), hostNames(c, Read)...)
	for _, m := range members {
		if c.Spec.Engine == api.PostgreSQL {
			names = append(append(names, hostNames(c, strconv.Itoa(m.Number))...), m.ServiceIP)
		}
	}
	return names
}

// Connection returns the contents of the application's Secret.
func Connection(c *api.Cluster, members []Address, password, authority []byte) map[string][]byte {
	app, host := c.Spec.Application, Name(c, Write)+"."+c.Namespace+".svc"
	uri := func(hosts, query string) []byte {
		u := url.URL{Scheme: "postgresql", User: url.UserPassword(string(app.User), string(password)), Host: hosts, Path: "/" + string(app.Database), RawQuery: query}
		return []byte(u.String())
	}
	var addresses []string
	for _, m := range members {
		addresses = append(addresses, databaseAddress(m.ServiceIP))
	}
	all := strings.Join(addresses, ",")
	return map[string][]byte{
		"username": []byte(app.User), "password": password, "dbname": []byte(app.Database),
		"host": []byte(host), "port": []byte(strconv.Itoa(podfs.DatabasePort)), podfs.Authority: authority,
		"uri":     uri(databaseAddress(host), "sslmode=require"),
		"members": []byte(all), "members-uri": uri(all, "sslmode=require&target_session_attrs=read-write&connect_timeout=2"),
	}
}
