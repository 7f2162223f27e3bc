// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package control_test

import (
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
)

func TestParsePeer(t *testing.T) {
	for text, want := range map[string]string{
		"m1=10.0.0.11":            "m1=10.0.0.11:7379",
		" M1 = DB1.Example.com  ": "m1=db1.example.com:7379",
		"m1=10.0.0.11:9000":       "m1=10.0.0.11:9000",
		"m1=fd00:0::1":            "m1=[fd00::1]:7379",
		"m1=[fd00::1]":            "m1=[fd00::1]:7379",
		"m1=[fd00::1]:9000":       "m1=[fd00::1]:9000",
		"10.0.0.11":               "want NAME=HOST",
		"m1=a,m2=b":               "neither an IP address nor a DNS name",
		"m1=10.0.0.256":           "neither an IP address nor a DNS name",
		"m1=https://u:secret@a":   "not a URL",
		"m1=0.0.0.0":              "can connect to",
		"m1=a:65534":              "1 to 65533",
		"m1=a:x":                  "not a number",
		"=a":                      "member name",
	} {
		p, err := control.ParsePeer(text)
		if got := fmt.Sprint(p, err); !strings.Contains(got, want) || strings.Contains(got, "secret") {
			t.Errorf("%q: %s, want %s", text, got, want)
		}
	}
}

func checkRoundTrip(t *testing.T, text string) {
	p, err := control.ParsePeer(text)
	if err != nil {
		return
	}
	if again, err := control.ParsePeer(p.String()); err != nil || again != p {
		t.Errorf("%q is %v, which reads as %v, %v", text, p, again, err)
	}
}

func FuzzParsePeer(f *testing.F) {
	for _, seed := range []string{"m1=10.0.0.11", "m1=[::1]:1", "a=b.c:7379"} {
		f.Add(seed)
	}
	f.Fuzz(checkRoundTrip)
}

func TestPeersRoundTrip(t *testing.T) {
	pieces := []string{"a", "1", ".", ":", "::", "[", "]", "10.0.0.1", "ffff", " ", "-", "%", "="}
	rng := rand.New(rand.NewPCG(1, 2))
	for range 20_000 {
		text := "m="
		for range 1 + rng.IntN(6) {
			text += pieces[rng.IntN(len(pieces))]
		}
		checkRoundTrip(t, text)
	}
}

// TestDerivedCredentialsNeverChange protects rolling upgrades. A node of this release must derive
// the same certificate authority as nodes of earlier releases.
func TestDerivedCredentialsNeverChange(t *testing.T) {
	authority := func(cluster string) string {
		creds, err := (&control.Config{Cluster: cluster, Secret: "0123456789abcdef"}).Credentials()
		if err != nil {
			t.Fatal(err)
		}
		block, _ := pem.Decode(creds.CA)
		ca, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			t.Fatal(err)
		}
		return fmt.Sprintf("%s %x", ca.Subject, ca.PublicKey)
	}
	const want = "CN=gausskit store orders 7b12af332151e55c52a2796fb79f1809188c7cbc8db7b7a41e3eff0f16dd6142"
	if got := authority("orders"); got != want {
		t.Errorf("got %s; want %v", got, want)
	}
	if key := strings.Fields(want)[3]; strings.HasSuffix(authority("others"), key) {
		t.Error("two clusters with one secret trust each other")
	}
}
