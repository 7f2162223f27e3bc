// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package kubelab

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"net"
	"os"
	"time"
)

// writeCredentials creates one key, which serves TLS and signs tokens, and the kubeconfigs.
func (l *Lab) writeCredentials() error {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return err
	}
	template := &x509.Certificate{
		Subject:   pkix.Name{CommonName: "kubelab"},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().AddDate(0, 1, 0),
		IsCA: true, BasicConstraintsValid: true,
		KeyUsage:    x509.KeyUsageDigitalSignature | x509.KeyUsageCertSign,
		DNSNames:    []string{"kubernetes", "kubernetes.default", "kubernetes.default.svc", "kubernetes.default.svc.cluster.local"},
		IPAddresses: []net.IP{net.ParseIP("127.0.0.1"), net.ParseIP(bridgeIP), net.ParseIP("10.79.0.1")},
	}
	cert, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return err
	}
	der, err := x509.MarshalECPrivateKey(key)
	if err != nil {
		return err
	}
	l.state.CA = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert})
	server := "https://" + net.JoinHostPort(bridgeIP, apiPort)
	if l.state.APIOnly {
		server = l.state.Server
	}
	err = l.writeFiles(map[string]string{
		"tls.crt":    string(l.state.CA),
		"tls.key":    string(pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: der})),
		"tokens.csv": l.state.Token + ",admin,admin,system:masters\n",
		"kubeconfig": l.kubeconfig(server),
	})
	if err != nil {
		return err
	}
	return os.WriteFile(l.Kubeconfig(), []byte(l.kubeconfig(l.state.Server)), 0o600)
}

func (l *Lab) kubeconfig(server string) string {
	return fmt.Sprintf(`apiVersion: v1
kind: Config
clusters: [{name: lab, cluster: {server: %q, certificate-authority-data: %q}}]
users: [{name: admin, user: {token: %q}}]
contexts: [{name: lab, context: {cluster: lab, user: admin}}]
current-context: lab
`, server, base64.StdEncoding.EncodeToString(l.state.CA), l.state.Token)
}

func (l *Lab) etcdArgs(p ports) []string {
	client, peer := "http://127.0.0.1:"+p.etcd, "http://127.0.0.1:"+p.peer
	return []string{"etcd", "--data-dir=" + l.live("etcd"), "--unsafe-no-fsync", "--heartbeat-interval=20", "--election-timeout=200",
		"--listen-client-urls=" + client, "--advertise-client-urls=" + client,
		"--listen-peer-urls=" + peer, "--initial-advertise-peer-urls=" + peer, "--initial-cluster=default=" + peer}
}

func (l *Lab) apiServerArgs(p ports) []string {
	args := []string{"kube-apiserver", "--etcd-servers=http://127.0.0.1:" + p.etcd, "--secure-port=" + p.api,
		"--cert-dir=" + l.live(), "--tls-cert-file=" + l.live("tls.crt"), "--tls-private-key-file=" + l.live("tls.key"),
		"--token-auth-file=" + l.live("tokens.csv"), "--authorization-mode=RBAC",
		"--service-account-key-file=" + l.live("tls.key"), "--service-account-signing-key-file=" + l.live("tls.key"),
		"--service-account-issuer=https://kubernetes.default.svc.cluster.local", "--service-cluster-ip-range=" + ServiceCIDR,
		// Both features need progress notifications, which etcd lacks before 3.4.31.
		"--feature-gates=WatchList=false,SizeBasedListCostEstimate=false",
	}
	if l.state.APIOnly {
		return append(args, "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none")
	}
	return append(args, "--bind-address="+bridgeIP, "--advertise-address="+bridgeIP, "--kubelet-preferred-address-types=InternalIP",
		"--enable-aggregator-routing") // the control plane has routes to Pods, but not to Services
}

func (l *Lab) controllerManagerArgs() []string {
	return []string{"kube-controller-manager", "--kubeconfig=" + l.live("kubeconfig"), "--leader-elect=false", "--secure-port=0",
		"--service-account-private-key-file=" + l.live("tls.key"), "--root-ca-file=" + l.live("tls.crt"),
		"--flex-volume-plugin-dir=" + l.live("flex"), "--kube-api-qps=200", "--kube-api-burst=400",
		"--node-monitor-period=1s", "--pvclaimbinder-sync-period=2s"}
}
