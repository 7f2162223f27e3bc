// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package controller

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/gausskit/gausskit/ha/certificate"
	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/ha/dcs/etcd"
	"github.com/gausskit/gausskit/operator/internal/objects"
	"github.com/gausskit/gausskit/operator/internal/podfs"
)

const passwordKey = corev1.BasicAuthPasswordKey

// files is the contents of a Secret.
type files = map[string][]byte

// ensureSecrets gathers all files of the members in one Secret, so that each Pod gets a member file and
// the secrets that it names in one step. A file keeps its contents while its source is unusable.
func (p *pass) ensureSecrets(ctx context.Context) error {
	c := p.cluster
	all, err := p.secret(ctx, objects.Member, p.owner(), func(all files) error {
		all[podSettingsFile] = p.podSettings
		if err := p.addImports(ctx, all); err != nil {
			return err
		}
		if err := errors.Join(p.addPasswords(ctx, all), p.addCertificates(ctx, all)); err != nil {
			return err
		}
		if p.awaitsCheck() {
			return nil
		}
		if err := objects.AddMemberFiles(all, c, p.addresses()); err != nil {
			if !c.Status.Database.Created {
				return err
			}
			p.fail("InvalidSpec", err)
			return nil
		}
		maps.DeleteFunc(all, func(key string, _ []byte) bool {
			return strings.HasPrefix(key, objects.ImportPrefix) && !slices.ContainsFunc(objects.Imports(c), func(i objects.Import) bool { return i.File == key })
		})
		return nil
	})
	if err != nil {
		return err
	}
	p.memberFiles = all
	p.files, p.template.Certificate = objects.Hash(all), objects.Hash(all[podfs.Certificate])
	if len(p.addresses()) > 0 {
		p.session.configure(control.Config{
			Cluster: c.Name,
			Peers:   objects.StorePeers(c, p.addresses()),
			Secret:  etcd.Secret(strings.TrimRight(string(all[podfs.StoreSecret]), "\r\n")),
		})
	}
	_, err = p.secret(ctx, objects.App, p.keeper(), func(app files) error {
		password := all[objects.PasswordFile(c.Spec.Application.User)]
		if c.Spec.Application.PasswordSecret == "" && len(app) > 0 && !bytes.Equal(password, passwordIn(app)) {
			return errStale // the user has just changed it
		}
		delete(app, objects.PoolerURI)
		maps.Copy(app, objects.Connection(c, p.addresses(), password, all[podfs.Authority]))
		return nil
	})
	if errors.Is(err, errForeign) && c.Spec.Application.PasswordSecret == objects.Name(c, objects.App) {
		return nil // another controller provides it
	}
	return p.tolerate(reasonFailed, err)
}

// addImports copies files from the user's Secrets. No database is created without all of them.
func (p *pass) addImports(ctx context.Context, all files) error {
	delete(all, objects.SourcePassword) // the Secret NAME-replication keeps the last one
	for _, i := range objects.Imports(p.cluster) {
		data, err := p.usersSecret(ctx, i.Secret, i.Key)
		if err == nil && i.Key == podfs.Authority && !x509.NewCertPool().AppendCertsFromPEM(data[i.Key]) {
			err = fmt.Errorf("the key %s of Secret %s has no certificate in PEM", i.Key, i.Secret)
		}
		if err == nil {
			all[i.File] = data[i.Key]
		} else {
			p.fail("SecretUnusable", err)
			if !p.cluster.Status.Database.Created {
				return err
			}
		}
	}
	return nil
}

// secret creates or updates one of the cluster's Secrets with fill, and returns its contents.
func (p *pass) secret(ctx context.Context, suffix string, owner *metav1.OwnerReference, fill func(files) error) (files, error) {
	s := &corev1.Secret{ObjectMeta: objects.Meta(p.cluster, suffix)}
	exists, err := p.get(ctx, s.Name, s)
	if err != nil {
		return nil, err
	}
	data := files{}
	maps.Copy(data, s.Data)
	if err := fill(data); err != nil {
		return nil, err
	}
	if exists {
		return data, p.change(ctx, s, func() { s.Data = data; setOwner(s, owner) })
	}
	s.Data = data
	if suffix == objects.Store { // members with different secrets cannot form a store
		s.Immutable = new(true)
	}
	return data, p.create(ctx, s, owner)
}

// generated returns the password in one of the cluster's Secrets, and creates one if necessary.
func (p *pass) generated(ctx context.Context, suffix string, inUse []byte) ([]byte, error) {
	data, err := p.secret(ctx, suffix, p.keeper(), func(data files) error {
		switch {
		case len(passwordIn(data)) > 0:
		case len(inUse) > 0: // the Secret was deleted
			data[passwordKey] = inUse
		default:
			data[passwordKey] = newPassword()
		}
		return nil
	})
	if err != nil && len(inUse) > 0 {
		return inUse, p.tolerate(reasonFailed, err)
	}
	return passwordIn(data), err
}

// passwordIn ignores the final newline that "echo" and editors add, as the members do.
func passwordIn(data files) []byte { return bytes.TrimRight(data[passwordKey], "\r\n") }

// newPassword returns 130 random bits, with the three classes of characters that openGauss requires.
func newPassword() []byte { return []byte("gk0" + rand.Text()) }

func (p *pass) addPasswords(ctx context.Context, all files) (err error) {
	if all[podfs.StoreSecret], err = p.generated(ctx, objects.Store, all[podfs.StoreSecret]); err != nil {
		return err
	}
	if source := bytes.TrimRight(all[objects.SourcePassword], "\r\n"); len(source) > 0 { // the role is part of the source's database
		all[podfs.ReplicationPassword] = source
		_, err = p.secret(ctx, objects.Replication, p.keeper(), func(data files) error { data[passwordKey] = source; return nil })
		err = p.tolerate(reasonFailed, err)
	} else {
		all[podfs.ReplicationPassword], err = p.generated(ctx, objects.Replication, all[podfs.ReplicationPassword])
	}
	if err != nil {
		return err
	}
	previous := maps.Clone(all)
	maps.DeleteFunc(all, func(key string, _ []byte) bool { return strings.HasPrefix(key, "password-") })
	for i, role := range objects.Roles(p.cluster) {
		key, password := objects.PasswordFile(role.Name), []byte(nil)
		if role.PasswordSecret != "" {
			data, err := p.usersSecret(ctx, role.PasswordSecret, passwordKey)
			password = passwordIn(data)
			if err != nil {
				p.fail("SecretUnusable", err)
				password = previous[key]
			}
		} else if i == 0 {
			if password, err = p.generated(ctx, objects.App, previous[key]); err != nil {
				return err
			}
		}
		if len(password) > 0 {
			all[key] = password
		}
	}
	return nil
}

// usersSecret reads a Secret that the spec names. It is not cached, because that would need a copy of
// every Secret in the Kubernetes cluster.
func (p *pass) usersSecret(ctx context.Context, name string, keys ...string) (files, error) {
	var s corev1.Secret
	if err := p.live.Get(ctx, client.ObjectKey{Namespace: p.cluster.Namespace, Name: name}, &s); err != nil {
		return nil, fmt.Errorf("read Secret %s: %w", name, err)
	}
	for _, key := range keys {
		if len(bytes.TrimSpace(s.Data[key])) == 0 {
			return nil, fmt.Errorf("the key %s of Secret %s is missing or empty", key, name)
		}
	}
	return s.Data, nil
}

func pairIn(data files) certificate.Pair {
	return certificate.Pair{Cert: data[podfs.Certificate], Key: data[podfs.Key]}
}

func (p *pass) addCertificates(ctx context.Context, all files) error {
	server, authority, err := p.certificates(ctx, pairIn(all))
	switch {
	case err == nil:
		all[podfs.Certificate] = server.Cert
		all[podfs.Key] = server.Key
		all[podfs.Authority] = authority
	case isStale(err) || all[podfs.Certificate] == nil:
		return err
	default:
		p.fail("SecretUnusable", err)
	}
	return nil
}

func (p *pass) certificates(ctx context.Context, inUse certificate.Pair) (server certificate.Pair, authority []byte, err error) {
	c := p.cluster
	if name := c.Spec.TLS.SecretName; name != "" {
		data, err := p.usersSecret(ctx, name, podfs.Certificate, podfs.Key, podfs.Authority)
		if err != nil {
			return server, nil, err
		}
		if err := pairIn(data).Validate(data[podfs.Authority], p.now); err != nil {
			return server, nil, fmt.Errorf("read Secret %s: %w", name, err)
		}
		return pairIn(data), data[podfs.Authority], nil
	}
	data, err := p.secret(ctx, objects.Authority, p.keeper(), func(data files) error {
		pair, err := certificate.Authority(pairIn(data), "gausskit "+c.Name, p.now)
		data[podfs.Certificate], data[podfs.Key] = pair.Cert, pair.Key
		return err
	})
	if err != nil {
		return server, nil, err
	}
	server, err = certificate.Server(inUse, pairIn(data), objects.CertificateNames(c, p.addresses()), c.Spec.TLS.Lifetime.Or(objects.DefaultLifetime), p.now)
	return server, data[podfs.Certificate], err
}
