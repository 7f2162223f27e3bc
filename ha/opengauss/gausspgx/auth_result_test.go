// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gausspgx_test

import (
	"bytes"
	"errors"
	"io"
	"testing"
	"testing/iotest"

	"github.com/gausskit/gausskit/ha/opengauss/gausspgx"
	"github.com/jackc/pgx/v5/pgproto3"
)

// TestVerdictReaderPassesOtherData verifies that everything except a password rejection reaches pgx
// byte for byte, however it is split into reads. A read error that follows the data must also reach
// pgx.
func TestVerdictReaderPassesOtherData(t *testing.T) {
	encode := func(messages ...pgproto3.BackendMessage) []byte {
		var out []byte
		for _, m := range messages {
			var err error
			if out, err = m.Encode(out); err != nil {
				t.Fatal(err)
			}
		}
		return out
	}
	request := &pgproto3.AuthenticationSASL{AuthMechanisms: []string{"SCRAM-SHA-256"}}
	refusal := func(code string) *pgproto3.ErrorResponse {
		return &pgproto3.ErrorResponse{Severity: "FATAL", Code: code}
	}
	cut := errors.New("cut")
	for _, test := range []struct {
		name    string
		in      []byte
		refused bool
	}{
		{"accepted", encode(request, &pgproto3.AuthenticationOk{}, &pgproto3.ReadyForQuery{TxStatus: 'I'}), false},
		{"another error", encode(request, refusal("53300")), false},
		{"later error", encode(&pgproto3.AuthenticationOk{}, refusal("28P01")), false},
		{"half a message", encode(request)[:9], false},
		{"half a header", encode(request)[:3], false},
		{"too long", append([]byte{'R', 0x7f, 0xff, 0xff, 0xff}, "all the rest"...), false},
		{"no length", []byte{'R', 0, 0, 0, 1, 'x'}, false},
		{"refused", encode(request, refusal("28P01")), true},
	} {
		for _, slow := range []func(io.Reader) io.Reader{iotest.OneByteReader, iotest.DataErrReader, iotest.HalfReader} {
			r := gausspgx.NewVerdictReader(slow(io.MultiReader(bytes.NewReader(test.in), iotest.ErrReader(cut))), "app")
			got, err := io.ReadAll(r)
			if test.refused {
				if !errors.Is(err, gausspgx.ErrWrongPassword) || !bytes.Equal(got, encode(request)) {
					t.Errorf("%s: read %q, %v; want only the request, then ErrWrongPassword", test.name, got, err)
				}
				continue
			}
			if !bytes.Equal(got, test.in) || !errors.Is(err, cut) {
				t.Errorf("%s: %q, %v; want %q", test.name, got, err, test.in)
			}
		}
	}
}
