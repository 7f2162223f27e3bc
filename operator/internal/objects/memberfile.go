// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package objects

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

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
	// Pod is the member's Pod, or the one that it is about to get. A member file names only what that Pod has.
	Pod *corev1.Pod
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
// contents of the members' Secret. If the spec has invalid values, it returns
// an error and keeps the previous ones, so that members can still be added and replaced.
func AddMemberFiles(files map[string][]byte, c *api.Cluster, members []Address) error {
	var previous member.Config
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if strings.HasPrefix(name, "member-") {
			_ = json.Unmarshal(files[name], &previous) // all files have the same values; without them, none are kept
			delete(files, name)
		}
	}
	if string(files[podfs.Namespace]) != c.Namespace { // a restored copy must not keep its original's archive
		previous.BackupRepository = member.BackupRepository{}
	}
	granted := trackGrants(files, c, previous.Setup.Roles)
	var invalid error
	peers := []podfs.Peer{}
	for _, m := range members {
		peer := podfs.Peer{Name: Name(c, strconv.Itoa(m.Number)), ServiceIP: m.ServiceIP, PodIP: m.PodIP}
		if m.PodIP != "" {
			peer.Node = m.Pod.Spec.NodeName
		}
		peers = append(peers, peer)
		cfg := memberFile(c, m, members, files)
		addSource(&cfg, c, previous.StandbyOf, files)
		if isOfEarlierRelease(m.Pod) {
			cfg.Server.AfterCopy = member.Program{}
		}
		if err := errors.Join(addLDAP(&cfg, c.Spec.LDAP, files), checkCredentials(c, files), checkPromotion(c), cfg.Validate()); err != nil {
			invalid = err
			keepValid(&cfg, &previous)
		}
		cfg.Setup.Roles = withRevoked(cfg.Setup.Roles, granted, m.Pod)
		text, err := json.MarshalIndent(cfg, "", "  ")
		if err != nil {
			return fmt.Errorf("format the file of member %s: %w", cfg.Name, err)
		}
		files[memberFileName(m.Number)] = text
	}
	files[podfs.PeersFile], _ = json.Marshal(peers) // plain strings
	files[podfs.Namespace] = []byte(c.Namespace)
	delete(files, podfs.SetupSQL)
	if c.Spec.Setup.SQL != "" && !c.Status.Database.Created {
		files[podfs.SetupSQL] = []byte(c.Spec.Setup.SQL)
	}
	return invalid
}

// keepValid takes back the parts of a member file that the API server cannot validate.
func keepValid(cfg, previous *member.Config) {
	cfg.Setup.Roles = previous.Setup.Roles
	cfg.Setup.Databases = previous.Setup.Databases
	cfg.Server.Access = previous.Server.Access
	cfg.Settings.TTL, cfg.Settings.SuspectAfter = previous.Settings.TTL, previous.Settings.SuspectAfter
	if cfg.BackupSchedule != "" {
		cfg.BackupSchedule = previous.BackupSchedule
	}
	if cfg.BackupRepository.Location != "" {
		cfg.BackupRepository = previous.BackupRepository
	}
	if cfg.StandbyOf != nil {
		cfg.StandbyOf = previous.StandbyOf
	}
}

// trackGrants returns, for each role of the spec, the memberships that any spec has granted. Those granted by hand
// are not among them.
func trackGrants(files map[string][]byte, c *api.Cluster, previous []member.Role) map[string][]string {
	const key = "granted.json"
	earlier, granted := map[string][]string{}, map[string][]string{}
	if json.Unmarshal(files[key], &earlier) != nil { // an earlier release has written the files
		for _, r := range previous {
			earlier[r.Name] = r.MemberOf
		}
	}
	for _, r := range c.Spec.Roles {
		granted[string(r.Name)] = slices.Compact(slices.Sorted(slices.Values(slices.Concat(earlier[string(r.Name)], r.MemberOf))))
	}
	files[key], _ = json.Marshal(granted) // plain strings
	return granted
}

// isOfEarlierRelease reports whether a Pod runs release 0.4.0, which refuses the keys that were added since.
func isOfEarlierRelease(pod *corev1.Pod) bool {
	return !slices.ContainsFunc(pod.Spec.Volumes, func(v corev1.Volume) bool { return v.Name == sharedVolume })
}

// withRevoked adds the memberships to revoke.
func withRevoked(roles []member.Role, granted map[string][]string, pod *corev1.Pod) []member.Role {
	knowsKey := !isOfEarlierRelease(pod)
	roles = slices.Clone(roles)
	for i, r := range roles {
		roles[i].NotMemberOf = slices.DeleteFunc(slices.Clone(granted[r.Name]), func(group string) bool { return !knowsKey || slices.Contains(r.MemberOf, group) })
	}
	return roles
}

func file(key string) member.Secret { return member.Secret{File: path.Join(podfs.Config, key)} }

func memberFile(c *api.Cluster, self Address, members []Address, files map[string][]byte) member.Config {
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
		Server:      member.Server{Listen: "*", Parameters: tlsParameters(podfs.Config), Env: serverEnv(self.Pod)},
		Setup:       setup(c, files),
		// Nodes fail in series during an incident, and a paused cluster would wait for a person.
		Settings: ha.Settings{FailoverLimit: -1, TTL: c.Spec.Settings.TTL.Or(0), SuspectAfter: c.Spec.Settings.SuspectAfter.Or(0)},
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
	if !c.Status.Database.Created {
		addSetup(&cfg.Setup, c)
	}
	if r := c.Spec.Restore; r != nil && !c.Status.Database.Created {
		cfg.Setup.Restore = member.Restore{Run: append([]string{podfs.Helper, "restore"}, restoreFlags(c)...), WALCommand: podfs.Helper + " fetch %f %p"}
		if r.ClaimName == "" {
			cfg.Setup.Restore = repositoryRestore(c)
		}
		cfg.Setup.Restore.Timeline, cfg.Setup.Restore.AcceptEnd = int(r.Timeline), r.AcceptEnd
		if r.Time != nil {
			cfg.Setup.Restore.Time = r.Time.UTC().Format(time.RFC3339)
		}
	}
	if c.Spec.Backup != nil && c.Status.Database.BackupClaim != "" && HasBackups(self.Pod) {
		addBackups(&cfg, c)
	}
	if c.Spec.BackupRepository != nil && self.Pod.Annotations[repositoryAnnotation] != "" {
		cfg.BackupRepository = backupRepository(c)
	}
	if !c.Status.Database.Configured {
		// A restored server may not start without them, and a new one would need a restart.
		shared := Parameters(c, c.Spec.Storage.Size.Value())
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

func addSetup(s *member.Setup, c *api.Cluster) {
	own := c.Spec.Setup
	if own.Locale != "" {
		s.InitOptions = append(s.InitOptions, "--locale="+own.Locale)
	}
	if own.Encoding != "" {
		s.InitOptions = append(s.InitOptions, "--encoding="+own.Encoding)
	}
	if own.SQL != "" {
		s.Program.Run = []string{podfs.Helper, "setup", "--", string(c.Spec.Application.Database)}
	}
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
	if c.Spec.Engine == api.OpenGauss {
		cfg.Server.Parameters["archive_command"] = strings.Join(command("archive", "-engine="+c.Spec.Engine, "%p", "%f"), " ")
		return
	}
	cfg.Server.Parameters["archive_command"] = strings.Join(command("archive", "%p", "%f"), " ")
	cfg.Server.Parameters["restore_command"] = strings.Join(command("fetch", "%f", "%p"), " ")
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
	if c.Spec.Pooler != nil {
		names = append(names, hostNames(c, Pooler)...)
	}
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
	data := map[string][]byte{
		"username": []byte(app.User), "password": password, "dbname": []byte(app.Database),
		"host": []byte(host), "port": []byte(strconv.Itoa(podfs.DatabasePort)), podfs.Authority: authority,
		"uri":     uri(databaseAddress(host), "sslmode=require"),
		"members": []byte(all), "members-uri": uri(all, "sslmode=require&target_session_attrs=read-write&connect_timeout=2"),
	}
	if c.Spec.Pooler != nil {
		data[PoolerURI] = uri(databaseAddress(Name(c, Pooler)+"."+c.Namespace+".svc"), "sslmode=require")
	}
	return data
}
