// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package omsite

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"path"

	"github.com/gausskit/gausskit/plan"
	"github.com/gausskit/gausskit/sdr"
	"github.com/gausskit/gausskit/sdr/gssdr"
	"github.com/gausskit/gausskit/sdr/omsite/internal/scripts"
)

// secureDir is the directory from which another cluster's main standby can fetch files.
const secureDir = "gs_secure_files"

const bothKeys = gssdr.KeyCipherName + " and " + gssdr.KeyRandName

var errNoKeys = errors.New("no node has " + bothKeys)

// keys reads the key files from the first node that has them.
func (s streaming) keys(ctx context.Context) (gssdr.Keys, error) {
	for _, n := range s.nodes() {
		if k, ok, err := s.keysIn(ctx, n, s.bin(n)); err != nil || ok {
			return k, err
		}
	}
	return gssdr.Keys{}, errNoKeys
}

func (s streaming) keysIn(ctx context.Context, n *Node, dir string) (k gssdr.Keys, ok bool, err error) {
	var files [2][]byte
	for i, name := range []string{gssdr.KeyCipherName, gssdr.KeyRandName} {
		if files[i], ok, err = s.read(ctx, n, path.Join(dir, name)); err != nil || !ok {
			return k, false, err
		}
	}
	if k, err = gssdr.ParseKeys(files[0], files[1]); err != nil {
		return k, false, fmt.Errorf("%s: %s: %w", n.Name, dir, err)
	}
	return k, true, nil
}

func (s streaming) putKeys(ctx context.Context, n *Node, dir string, k gssdr.Keys) error {
	cipher, rand := k.Files()
	if err := s.write(ctx, n, path.Join(dir, gssdr.KeyCipherName), cipher); err != nil {
		return err
	}
	return s.write(ctx, n, path.Join(dir, gssdr.KeyRandName), rand)
}

// shareKeys puts the same keys on all nodes.
func (s streaming) shareKeys(ctx context.Context, k gssdr.Keys) error {
	return s.onEach(ctx, func(ctx context.Context, n *Node) error { return s.putKeys(ctx, n, s.bin(n), k) })
}

// sameKeys names the nodes whose keys are missing or differ from the keys of the given site.
func (s streaming) sameKeys(ctx context.Context, of streaming) (string, error) {
	want, err := of.keys(ctx)
	if errors.Is(err, errNoKeys) {
		return err.Error(), nil
	}
	if err != nil {
		return "", err
	}
	return s.every(ctx, func(ctx context.Context, n *Node) (string, error) {
		k, ok, err := s.keysIn(ctx, n, s.bin(n))
		if err == nil && (!ok || !sameFiles(k, want)) {
			return "the keys are missing or different", nil
		}
		return "", err
	})
}

func sameFiles(a, b gssdr.Keys) bool {
	ac, ar := a.Files()
	bc, br := b.Files()
	return string(ac) == string(bc) && string(ar) == string(br)
}

// createKeys returns the step that generates the keys of a relation, unless they exist.
func (s streaming) createKeys() plan.Step {
	return plan.Step{Name: "keys", Why: "the keys encrypt the credentials of main standbys",
		Do: []plan.Op{do("write "+bothKeys+" to $GAUSSHOME/bin on all nodes, using the keys of the first node that has any, or new keys",
			func(ctx context.Context) error {
				k, err := s.keys(ctx)
				if errors.Is(err, errNoKeys) {
					k, err = gssdr.NewKeys(rand.Reader)
				}
				if err != nil {
					return err
				}
				return s.shareKeys(ctx, k)
			})},
		After: []plan.Check{check("all nodes have the same keys", func(ctx context.Context) (string, error) { return s.sameKeys(ctx, s) })},
	}
}

// fetchKeys returns the step that copies the other site's keys.
func (s streaming) fetchKeys(other sdr.Site) plan.Step {
	step := plan.Step{Name: "keys", Why: "the keys encrypt the credentials of main standbys"}
	if site, ok := other.(*Site); ok {
		o := streaming{site}
		step.Do = []plan.Op{do("write "+bothKeys+" of "+other.Name()+" to $GAUSSHOME/bin on all nodes", func(ctx context.Context) error {
			k, err := o.keys(ctx)
			if err != nil {
				return fmt.Errorf("%s: %w", o.c.Name, err)
			}
			return s.shareKeys(ctx, k)
		})}
		step.After = []plan.Check{check("all nodes have the keys of "+other.Name(), func(ctx context.Context) (string, error) { return s.sameKeys(ctx, o) })}
		return step
	}
	first := s.nodes()[0]
	step.Why += "; gs_ctl receives the password as an argument and erases it immediately"
	step.Do = []plan.Op{do(first.Name+": gs_ctl build -b copy_secure_files -M standby -D "+plan.Quote(first.Dir)+
		" -U <user> -P <password> -C 'localhost=... remotehost=<a server of "+other.Name()+
		"> ...', and write the keys to $GAUSSHOME/bin on all nodes", s.copySecureFiles)}
	return step // no postcondition: the presence of keys does not prove that they match the other site's
}

// copySecureFiles fetches the keys from a server of the other site. The password is passed to a
// shell on standard input, and appears only in the arguments of gs_ctl.
func (s streaming) copySecureFiles(ctx context.Context) error {
	pair, _, err := s.pair(ctx)
	if err != nil {
		return err
	}
	l, err := s.loginFor(ctx)
	if err != nil {
		return err
	}
	n, dir := s.nodes()[0], path.Join(s.nodes()[0].Dir, secureDir)
	for _, p := range pair.Remote.Nodes {
		channel := fmt.Sprintf("localhost=%s localport=%d remotehost=%s remoteport=%d", n.Address, s.c.Port+1, p.DataIP, pair.Remote.Port+1)
		if _, err = s.must(ctx, n, []byte(l.Password()+"\n"), "sh", "-euc", scripts.PassPassword, "sh",
			"gs_ctl", "build", "-D", n.Dir, "-M", modeStandby, "-b", "copy_secure_files", "-U", l.Name, "-C", channel); err == nil {
			break
		}
	}
	if err != nil {
		return err
	}
	k, ok, err := s.keysIn(ctx, n, dir)
	if err == nil && !ok {
		err = errNoKeys
	}
	if err != nil {
		return err
	}
	if err := s.shareKeys(ctx, k); err != nil {
		return err
	}
	return s.remove(ctx, n, dir)
}
