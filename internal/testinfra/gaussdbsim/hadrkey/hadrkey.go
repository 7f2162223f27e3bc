// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package hadrkey creates the key files for streaming disaster recovery and encrypts text with
// them, like "gs_guc generate -o hadr" and "gs_encrypt -f hadr".
package hadrkey

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/pbkdf2"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"hash/crc32"
)

// The names of the files in $GAUSSHOME/bin.
const (
	CipherFile = "hadr.key.cipher"
	RandFile   = "hadr.key.rand"
)

// Sizes and offsets in the files.
const (
	block      = 16
	cipherSize = 56
	randSize   = 24
	saltAt     = 17
	vectorAt   = 34
	keyLength  = 13
	rounds     = 10000
)

// ErrBad means that the text was not encrypted with these keys.
var ErrBad = errors.New("hadrkey: not of these keys")

// Generate returns the contents of both files.
func Generate() (cipherFile, randFile []byte, err error) {
	random := make([]byte, 4*block+1)
	if _, err := rand.Read(random[:4*block]); err != nil {
		return nil, nil, err
	}
	secret := random[:block]
	salt := random[block : 2*block]
	vector := random[2*block : 3*block]
	key := base64.StdEncoding.EncodeToString(random[3*block:])[:keyLength]
	sealed, err := seal(secret, salt, vector, []byte(key))
	if err != nil {
		return nil, nil, err
	}
	cipherFile, randFile = make([]byte, cipherSize-4), make([]byte, randSize-4)
	copy(cipherFile, sealed)
	copy(cipherFile[saltAt:], salt)
	copy(cipherFile[vectorAt:], vector)
	copy(randFile, secret)
	return withSum(cipherFile), withSum(randFile), nil
}

// withSum appends the checksum of b.
func withSum(b []byte) []byte {
	table := crc32.MakeTable(crc32.IEEE)
	crc := ^uint32(0)
	for _, c := range b {
		crc = table[byte(crc>>24)^c] ^ crc<<8
	}
	return binary.LittleEndian.AppendUint32(b, ^crc)
}

func isWhole(b []byte, size int) bool {
	return len(b) == size && string(withSum(b[:size-4:size-4])) == string(b)
}

// Encrypt encrypts text in the format that gs_encrypt prints.
func Encrypt(cipherFile, randFile []byte, text string) (string, error) {
	key, secret, err := open(cipherFile, randFile)
	if err != nil {
		return "", err
	}
	vector := make([]byte, block)
	if _, err := rand.Read(vector); err != nil {
		return "", err
	}
	sealed, err := seal(key, secret, vector, []byte(text))
	return base64.StdEncoding.EncodeToString(append(append(sealed, vector...), secret...)), err
}

// Decrypt is the reverse of Encrypt.
func Decrypt(cipherFile, randFile []byte, value string) (string, error) {
	key, _, err := open(cipherFile, randFile)
	if err != nil {
		return "", err
	}
	b, err := base64.StdEncoding.DecodeString(value)
	if err != nil || len(b) < 3*block {
		return "", ErrBad
	}
	n := len(b) - 2*block
	text, err := unseal(key, b[n+block:], b[n:n+block], b[:n])
	return string(text), err
}

func open(cipherFile, randFile []byte) (key, secret []byte, err error) {
	if !isWhole(cipherFile, cipherSize) || !isWhole(randFile, randSize) {
		return nil, nil, ErrBad
	}
	secret = randFile[:block]
	key, err = unseal(secret, cipherFile[saltAt:saltAt+block], cipherFile[vectorAt:vectorAt+block], cipherFile[:block])
	return key, secret, err
}

func newCipher(password, salt []byte) (cipher.Block, error) {
	key, err := pbkdf2.Key(sha256.New, string(password), salt, rounds, block)
	if err != nil {
		return nil, err
	}
	return aes.NewCipher(key)
}

func seal(password, salt, vector, text []byte) ([]byte, error) {
	c, err := newCipher(password, salt)
	if err != nil {
		return nil, err
	}
	b := append(append([]byte{}, text...), 0x80)
	b = append(b, make([]byte, (block-len(b)%block)%block)...)
	cipher.NewCBCEncrypter(c, vector).CryptBlocks(b, b)
	return b, nil
}

func unseal(password, salt, vector, sealed []byte) ([]byte, error) {
	c, err := newCipher(password, salt)
	if err != nil || len(sealed)%block != 0 {
		return nil, errors.Join(ErrBad, err)
	}
	b := make([]byte, len(sealed))
	cipher.NewCBCDecrypter(c, vector).CryptBlocks(b, sealed)
	for i := len(b) - 1; i >= 0; i-- {
		if b[i] == 0x80 {
			return b[:i], nil
		}
		if b[i] != 0 {
			break
		}
	}
	return nil, ErrBad
}
