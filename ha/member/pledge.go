// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"cmp"
	"context"
	"crypto/pbkdf2"
	"crypto/sha256"
	"crypto/tls"
	"encoding/base64"
	"fmt"
	"net"
	"slices"
	"sync/atomic"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/httpapi"
	"github.com/gausskit/gausskit/ha/member/internal/rotation"
	"github.com/gausskit/gausskit/internal/host/wait"
)

// In fail-safe mode, managers contact each other over HTTP during a store outage. They authenticate
// with keys that only members have.

// memberClient is the client name for the other members' managers.
const memberClient = "the other members"

// memberKeys are derived from the replication password, which all members share.
type memberKeys struct {
	signing httpapi.Secret // signs messages; the key itself is never sent
	token   httpapi.Secret // for older releases, which authenticate by sending a token
}

// memberKeys returns the keys with which managers authenticate to each other.
func (c *Config) memberKeys(password string) (memberKeys, error) {
	derive := func(purpose string) (httpapi.Secret, error) {
		const rounds = 16384
		key, err := pbkdf2.Key(sha256.New, password, []byte(purpose+c.Cluster), rounds, sha256.Size)
		return httpapi.Secret(base64.RawURLEncoding.EncodeToString(key)), err
	}
	var keys memberKeys
	var err error
	if keys.token, err = derive("gausskit members of "); err == nil {
		keys.signing, err = derive("gausskit signatures of ")
	}
	return keys, err
}

// managerAddress returns the URL at which other members reach this manager, or "" if HTTP is off.
func (c *Config) managerAddress() string {
	if c.HTTP.Listen == off {
		return ""
	}
	host, port, err := net.SplitHostPort(c.HTTP.address())
	if err != nil {
		return ""
	}
	if ip := net.ParseIP(host); host == "" || ip != nil && ip.IsUnspecified() {
		host, _ = splitAddress(c.Address)
	}
	scheme := "http://"
	if c.requiresHTTPS() {
		scheme = "https://"
	}
	return scheme + net.JoinHostPort(host, port)
}

// asker sends fail-safe requests to the other managers, using the CAs from the last reload.
type asker struct {
	members atomic.Pointer[signers]
}

// signers has a client for each password that the member knows.
type signers struct {
	byPassword map[string]*httpapi.Members
	configured string
	ring       *rotation.Ring // nil if the password never changes
}

// load reads http.ca. After an error the asker is unchanged.
func (a *asker) load(c *Config) error {
	passwords, err := c.passwords()
	if err != nil {
		return c.origin.problem("replication.password", "%v", err)
	}
	secure := &tls.Config{MinVersion: tls.VersionTLS12}
	if secure.RootCAs, err = c.managerCAs(); err != nil {
		return c.origin.problem("http.ca", "%v", err)
	}
	next := &signers{byPassword: map[string]*httpapi.Members{"": httpapi.AskMembers("", secure)}, configured: first(passwords), ring: c.ring}
	for _, password := range passwords {
		keys, err := c.memberKeys(password)
		if err != nil {
			return c.origin.problem("replication.password", "%v", err)
		}
		next.byPassword[password] = httpapi.AskMembers(keys.token, secure).SignedWith(keys.signing)
	}
	a.members.Store(next)
	return nil
}

// AskPledge implements [ha.PledgeAsker].
func (a *asker) AskPledge(ctx context.Context, q ha.PledgeRequest) (ha.PledgeAnswer, error) {
	s := a.members.Load()
	members := s.byPassword[s.configured]
	if s.ring != nil { // during a rotation, the password that the database has is the one that all members know
		members = cmp.Or(s.byPassword[s.ring.Choose("")], members)
	}
	return members.AskPledge(ctx, q)
}

const failSafeInterval = 5 * time.Second

// failSafeWatch raises an alarm while this member is primary and cannot get an authenticated
// response from another member. Without this check, the problem would go unnoticed until etcd
// fails.
type failSafeWatch struct {
	name  ha.MemberID
	asker *asker // nil if the member cannot ask the others
	node  localNode
}

func (w failSafeWatch) run(ctx context.Context) {
	if w.asker == nil {
		return
	}
	for failed := false; ; {
		if !wait.For(ctx, failSafeInterval) {
			return
		}
		text, err := "", w.askSuccessors(ctx)
		if err != nil && failed { // a single failure may be just a restart
			text = "fail-safe mode is not possible: " + err.Error()
		}
		failed = err != nil
		w.node.Warn(ha.AlarmNoFailSafe, text)
	}
}

// askSuccessors checks that each running member can be asked for a pledge. The test request names no
// cluster, so the member declines it.
func (w failSafeWatch) askSuccessors(ctx context.Context) error {
	s, _ := w.node.Cluster()
	if s.Reign.FailSafe == nil || s.Primary != w.name {
		return nil
	}
	for _, next := range s.Reign.FailSafe.Successors {
		i := slices.IndexFunc(s.Members, func(r ha.MemberReport) bool { return r.Name == next.Member && r.Alive })
		if i < 0 || next.Member == s.Primary {
			continue
		}
		ctx, cancel := context.WithTimeout(ctx, failSafeInterval)
		_, err := w.asker.AskPledge(ctx, ha.PledgeRequest{Member: next.Member, Claim: next.Claim, Address: s.Members[i].Status.Peer})
		cancel()
		if err != nil {
			return fmt.Errorf("cannot send a fail-safe request to %s: %w", next.Member, err)
		}
	}
	return nil
}
