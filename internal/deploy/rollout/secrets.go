// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package rollout

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"sync"
	"time"

	"github.com/gausskit/gausskit/internal/deploy/agent"
	"github.com/gausskit/gausskit/internal/deploy/keys"
	"github.com/gausskit/gausskit/internal/format/configfile"
	"github.com/gausskit/gausskit/internal/network/certificate"
)

// secrets holds the content of secrets while they are distributed. It is saved nowhere on this machine.
type secrets struct {
	mu      sync.Mutex
	origins map[string]origin // by the path on the hosts
	content map[string][]byte
}

// origin says where a secret comes from. Its zero value generates a password.
type origin struct {
	holder    *node // has the content in the file at path
	path      string
	digest    string // empty if it is to be generated
	authority string // for a CA file: the path of the authority whose certificate it has
	cluster   string // for an authority: its name
}

// generated lists the keys whose secrets are generated if no host has them.
var generated = []string{ // read-only
	"replication.password", "store.embedded.secret", "partner.store.embedded.secret", "http.clients", "setup.roles", "tls.authority", "tls.ca",
}

// rotated lists the keys whose secrets need a procedure to change.
var rotated = []string{"replication.password", "store.embedded.secret", "partner.store.embedded.secret", "tls.authority"} // read-only

// readCopies reads the secrets that the file names on this machine.
func (r *Rollout) readCopies() {
	r.secrets.origins, r.secrets.content = map[string]origin{}, map[string][]byte{}
	for _, onHosts := range slices.Sorted(maps.Keys(r.file.Copies)) {
		local := r.file.Copies[onHosts]
		content, err := configfile.ReadFile(local, configfile.MaxSize)
		r.problems.add(err != nil, r.file.Path, "cannot read a secret: %w", err)
		r.problems.add(err == nil && len(bytes.TrimSpace(content)) == 0, r.file.Path, "the secret %s is empty", local)
		digest, _ := agent.Digest(bytes.NewReader(bytes.TrimSpace(content))) // memory can be read
		r.secrets.origins[onHosts], r.secrets.content[onHosts] = origin{digest: digest}, content
	}
}

// originOf finds the source of a file that a member names under a key.
func (r *Rollout) originOf(n *node, file, key string) (origin, bool) {
	if o, ok := r.secrets.origins[file]; ok {
		return o, true
	}
	members := slices.Concat(n.site.established(), where(r.nodes(), isEstablished))
	for _, holder := range slices.Concat(members, r.nodes()) {
		from := file
		if old := holder.current().StoreSecret(); file == holder.want.StoreSecret() && old != "" && !holder.isNew() {
			from = old // a separate secret begins as a copy, so the store's certificates stay the same
		}
		if digest := holder.findings.Files[from]; digest != "" {
			r.secrets.origins[file] = origin{holder: holder, path: from, digest: digest}
			return r.secrets.origins[file], true
		}
	}
	isInUse := slices.ContainsFunc(members, func(m *node) bool { return m.current().Files()[file] != "" }) && key != "setup.roles"
	isOurs := path.Dir(file) == keys.SecretsDir || key == "tls.ca"
	if !keys.Within(key, generated...) || !isOurs || isInUse {
		return origin{}, false
	}
	var o origin
	switch key {
	case "tls.authority":
		o.cluster = r.sites[0].Cluster
	case "tls.ca":
		o.authority = n.want.Text("tls.authority")
	}
	r.secrets.origins[file] = o
	return o, true
}

// secretsFor returns the files that a host must receive.
func (r *Rollout) secretsFor(n *node) (missing []string) {
	files, used := n.want.Files(), n.current().Files()
	for _, file := range slices.Sorted(maps.Keys(files)) {
		key, own := files[file], n.findings.Files[file]
		isCopy := r.file.Copies[file] != ""
		if !n.isNew() && used[file] != "" && !isCopy {
			continue
		}
		o, ok := r.originOf(n, file, key)
		switch {
		case !ok:
			r.problems.add(true, n, "%s names %s, which no host has; to copy a file from this machine, give its path relative to the cluster file", key, file)
		case own == "":
			missing = append(missing, file)
		case own == o.digest:
		case !n.isNew() && keys.Within(key, rotated...):
			r.problems.add(true, n, "%s would change the content of %s; see docs/deploy/rotate-secrets.md", key, file)
		case isCopy || (n.isNew() && keys.Within(key, generated...)):
			missing = append(missing, file)
		}
	}
	return missing
}

// checkStoreSecrets refuses members of another cluster with the same name, and a new secret that the store would reject.
func (r *Rollout) checkStoreSecrets(s *site) {
	members := where(s.established(), func(n *node) bool { return n.current()["store.endpoints"] == "" })
	for _, n := range members {
		own, first := n.findings.Files[n.current().StoreSecret()], members[0].findings.Files[members[0].current().StoreSecret()]
		r.problems.add(own != first, n, "its store has another secret than that of %s, so it belongs to another cluster named %s", members[0].Name, s.Cluster)
		next := r.secrets.origins[n.want.StoreSecret()].digest
		r.problems.add(next != "" && next != own && own == first, n, "the store's secret would change; see docs/deploy/rotate-secrets.md")
	}
}

func (s *secrets) get(ctx context.Context, file string) ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.load(ctx, file)
}

func (s *secrets) load(ctx context.Context, file string) (content []byte, err error) {
	if content, ok := s.content[file]; ok {
		return content, nil
	}
	switch o := s.origins[file]; {
	case o.holder != nil:
		var reply agent.Reply
		reply, err = o.holder.call(ctx, agent.Request{Op: agent.OpRead, Text: o.path})
		content = reply.Data
	case o.authority != "":
		content, err = s.load(ctx, o.authority)
		content = certificate.Split(content).Cert
	case o.cluster != "":
		var authority certificate.Pair
		authority, err = certificate.NewHostAuthority(o.cluster, time.Now())
		content = authority.PEM()
	default:
		content = []byte(certificate.NewPassword() + "\n")
	}
	if err != nil {
		return nil, fmt.Errorf("cannot provide %s: %w", file, err)
	}
	s.content[file] = content
	return content, nil
}
