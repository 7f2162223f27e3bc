// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gausspgx

import (
	"encoding/binary"
	"math/bits"
)

// sm3Sum returns the SM3 digest of data, as defined in the Chinese standard GB/T 32905-2016 (also
// ISO/IEC 10118-3:2018). The variable names and section numbers below are those of the standard.
// The standard library has no SM3, and hashing one 32-byte key per login does not justify a
// dependency.
func sm3Sum(data []byte) (digest [keySize]byte) {
	v := [8]uint32{ // 4.1
		0x7380166f, 0x4914b2b9, 0x172442d7, 0xda8a0600,
		0xa96f30bc, 0x163138aa, 0xe38dee4d, 0xb0fb0e4e,
	}
	const block = 64
	// Section 5.2: pad to a whole block with a one bit, zeros, and the length in bits.
	padded := append([]byte(nil), data...)
	padded = append(padded, 0x80)
	for len(padded)%block != block-8 {
		padded = append(padded, 0)
	}
	padded = binary.BigEndian.AppendUint64(padded, uint64(len(data))*8)
	for len(padded) > 0 {
		sm3Block(&v, padded[:block])
		padded = padded[block:]
	}
	for i, word := range v {
		binary.BigEndian.PutUint32(digest[4*i:], word)
	}
	return digest
}

// sm3Block is the compression function of section 5.3.
func sm3Block(v *[8]uint32, block []byte) {
	var w [68]uint32
	for j := range 16 {
		w[j] = binary.BigEndian.Uint32(block[4*j:])
	}
	for j := 16; j < len(w); j++ {
		x := w[j-16] ^ w[j-9] ^ bits.RotateLeft32(w[j-3], 15)
		p1 := x ^ bits.RotateLeft32(x, 15) ^ bits.RotateLeft32(x, 23)
		w[j] = p1 ^ bits.RotateLeft32(w[j-13], 7) ^ w[j-6]
	}
	a := v[0]
	b := v[1]
	c := v[2]
	d := v[3]
	e := v[4]
	f := v[5]
	g := v[6]
	h := v[7]
	for j := range 64 {
		t := uint32(0x7a879d8a)
		ff := (a & b) | (a & c) | (b & c)
		gg := (e & f) | (^e & g)
		if j < 16 {
			t = 0x79cc4519
			ff = a ^ b ^ c
			gg = e ^ f ^ g
		}
		ss1 := bits.RotateLeft32(bits.RotateLeft32(a, 12)+e+bits.RotateLeft32(t, j), 7)
		tt1 := ff + d + (ss1 ^ bits.RotateLeft32(a, 12)) + (w[j] ^ w[j+4])
		tt2 := gg + h + ss1 + w[j]
		d = c
		c = bits.RotateLeft32(b, 9)
		b = a
		a = tt1
		h = g
		g = bits.RotateLeft32(f, 19)
		f = e
		e = tt2 ^ bits.RotateLeft32(tt2, 9) ^ bits.RotateLeft32(tt2, 17)
	}
	for i, word := range [8]uint32{a, b, c, d, e, f, g, h} {
		v[i] ^= word
	}
}
