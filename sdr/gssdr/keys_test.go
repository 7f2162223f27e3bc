// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gssdr_test

import (
	"bytes"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"regexp"
	"strings"
	"testing"
	"testing/quick"

	"github.com/gausskit/gausskit/sdr/gssdr"
)

// Values that were computed from the description of the format, not by this package.
const (
	knownCipher = "1c9b44de2027bbc2e96e069c4ed3736700101112131415161718191a1b1c1d1e1f00202122232425262728292a2b2c2d2e2f0000cee5bb99"
	knownRand   = "000102030405060708090a0b0c0d0e0f0000000055ce1a75"
	knownText   = "/BtRY3fEgWCTjLSodlNwxp/7XFdDtvZk5Y2vUgpdvB0wMTIzNDU2Nzg5Ojs8PT4/AAECAwQFBgcICQoLDA0ODw=="
)

func knownKeys(t testing.TB) gssdr.Keys {
	t.Helper()
	c, err1 := hex.DecodeString(knownCipher)
	r, err2 := hex.DecodeString(knownRand)
	k, err3 := gssdr.ParseKeys(c, r)
	if err := errors.Join(err1, err2, err3); err != nil {
		t.Fatal(err)
	}
	return k
}

func login(t testing.TB, name, password string) gssdr.Login {
	t.Helper()
	l, err := gssdr.NewLogin(name, password)
	if err != nil {
		t.Fatal(err)
	}
	return l
}

func TestLoginMatchesAKnownVector(t *testing.T) {
	k := knownKeys(t)
	l, err := k.Open(knownText + "\n")
	if err != nil || l.Name != "dr_user" || l.Password() != "oracle_4U" {
		t.Errorf("opened %v, %v; want l.Name = \"dr_user\", l.Password() = \"oracle_4U\" and no error", l, err)
	}
	text, err := k.Seal(login(t, "dr_user", "oracle_4U"), bytes.NewReader([]byte("0123456789:;<=>?")))
	if err != nil || text != knownText {
		t.Errorf("sealed %s, %v, want %s", text, err, knownText)
	}
}

// TestRealLoginHasTheFormatOfSeal uses encrypted logins from a real server whose key files are not
// available. The values must have the same length and format as the output of Seal, and Open must
// report that they were encrypted with different keys.
func TestRealLoginHasTheFormatOfSeal(t *testing.T) {
	k := knownKeys(t)
	for _, text := range []string{
		"Y5prjHyAP25Vm8+bCtbwICHIZ8TuXu6hBevb2ckufTD5vijBBNKXIVe6sHInop8W6AaaZB5LtEK41rrVCrl1+Q==",
		"9kEwbe2O1l7F3JnzD1CPP1USecAI9GpE9yTY6kJeWEZgqHSPYqM0oqOC2PY0VUBT6AaaZB5LtEK41rrVCrl1+Q==",
	} {
		if l, err := k.Open(text); !errors.Is(err, gssdr.ErrOtherKeys) || len(text) != len(knownText) {
			t.Errorf("opened %v, %v; want ErrOtherKeys", l, err)
		}
	}
}

func TestLoginsRoundTrip(t *testing.T) {
	check := func(n uint8) bool {
		k, err := gssdr.NewKeys(rand.Reader)
		if err != nil {
			return false
		}
		back, err := gssdr.ParseKeys(k.Files())
		if err != nil {
			return false
		}
		want := login(t, "u", strings.Repeat("x", int(n)%100+1))
		text, err := k.Seal(want, rand.Reader)
		if err != nil {
			return false
		}
		got, err := back.Open(text)
		return err == nil && got == want
	}
	if err := quick.Check(check, &quick.Config{MaxCount: 12}); err != nil {
		t.Error(err)
	}
}

func TestDamagedKeysAreRejected(t *testing.T) {
	k, err := gssdr.NewKeys(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	c, r := k.Files()
	_, r2 := knownKeys(t).Files()
	for name, tt := range map[string]struct {
		cipher, rand []byte
		want         string
	}{
		"a bit":     {append([]byte{c[0] ^ 1}, c[1:]...), r, "hadr.key.cipher is damaged"},
		"half":      {c, r[:20], "hadr.key.rand has 20 bytes, want 24"},
		"exchanged": {r, c, "hadr.key.rand has 56 bytes, want 24"},
		"others":    {c, r2, "do not belong together"},
	} {
		if _, err := gssdr.ParseKeys(tt.cipher, tt.rand); !errors.Is(err, gssdr.ErrInvalid) || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: ParseKeys = %v, want ErrInvalid with %q", name, err, tt.want)
		}
	}
	for _, text := range []string{"", "x", knownText[:40], "AAAA"} {
		if l, err := k.Open(text); !errors.Is(err, gssdr.ErrInvalid) {
			t.Errorf("%q is %v, %v; want ErrInvalid", text, l, err)
		}
	}
	if _, err := (gssdr.Keys{}).Open(knownText); !errors.Is(err, gssdr.ErrOtherKeys) {
		t.Errorf("no keys: %v; want ErrOtherKeys", err)
	}
	if _, err := (gssdr.Keys{}).Seal(gssdr.Login{}, rand.Reader); !errors.Is(err, gssdr.ErrInvalid) {
		t.Errorf("no keys: %v; want ErrInvalid", err)
	}
	if _, err := k.Seal(gssdr.Login{}, strings.NewReader("short")); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("no chance: %v; want ErrUnexpectedEOF", err)
	}
}

// TestPasswordsAreNeverPrinted checks that passwords appear in neither logs nor errors.
func TestPasswordsAreNeverPrinted(t *testing.T) {
	const password = "Secret_4U"
	l := login(t, "dr_user", password)
	k := knownKeys(t)
	var b strings.Builder
	for _, verb := range []string{"%v", "%+v", "%#v", "%s", "%q", "%d", "%x"} {
		fmt.Fprintf(&b, verb+verb+verb, l, &l, struct{ L gssdr.Login }{l})
		fmt.Fprintf(&b, verb, k)
	}
	text, err := json.Marshal(l)
	if err != nil {
		t.Fatal(err)
	}
	b.Write(text)
	slog.New(slog.NewTextHandler(&b, nil)).Info("", "login", l, "keys", k)
	for _, bad := range []string{password + " ", password + "|", password + "ä", strings.Repeat(password, 100)} {
		_, err := gssdr.NewLogin("a b", bad)
		if !errors.Is(err, gssdr.ErrInvalid) || !strings.Contains(err.Error(), "user name") || !regexp.MustCompile("password (contains|is longer)").MatchString(err.Error()) {
			t.Errorf("error %v; want ErrInvalid about both the user name and the password", err)
		}
		b.WriteString(fmt.Sprint(err))
	}
	if hexed := hex.EncodeToString([]byte(password)); strings.Contains(b.String(), password) || strings.Contains(b.String(), hexed) || strings.Contains(b.String(), "AbCdEfGhIjKlM") {
		t.Error("a secret is in ", b.String())
	}
}

func FuzzOpen(f *testing.F) {
	f.Add(knownText)
	k := knownKeys(f)
	f.Fuzz(func(t *testing.T, text string) {
		l, err := k.Open(text)
		if (err == nil) != (l != gssdr.Login{}) {
			t.Fatalf("%q is %v, %v; want either a value or an error", text, l, err)
		}
	})
}
