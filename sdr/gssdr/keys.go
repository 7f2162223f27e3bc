// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package gssdr

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/pbkdf2"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"strings"
)

// The names of the key files, which are in the installation's bin directory on every node of both
// clusters. Their mode is 0600.
const (
	KeyCipherName = "hadr.key.cipher"
	KeyRandName   = "hadr.key.rand"
)

// UserInfo is the name of the encrypted login in gs_global_config:
//
//	ALTER GLOBAL CONFIGURATION with(hadr_user_info = '...');
const UserInfo = "hadr_user_info"

// ErrOtherKeys means that a text was encrypted with different key files.
var ErrOtherKeys = errors.New("gssdr: hadr_user_info was encrypted with different key files")

// Layout of the key files, little endian (gs_guc generate). The bytes between the parts are unused,
// but the checksum covers them.
const (
	block      = aes.BlockSize
	saltAt     = 17
	ivAt       = 34
	cipherSize = 56
	randSize   = 24
	sumSize    = 4
	keyLetters = 13 // base64 characters
	rounds     = 10000
)

// Keys holds the two key files that encrypt a [Login] in the database. Both clusters must have the
// same files. Printing Keys never reveals the key.
type Keys struct {
	cipher, rand []byte // contents of the two key files
	key          []byte
}

// NewKeys generates keys, like "gs_guc generate -S default -o hadr". Outside tests, random should
// be crypto/rand.Reader.
func NewKeys(random io.Reader) (Keys, error) {
	var chance [4 * block]byte
	if _, err := io.ReadFull(random, chance[:]); err != nil {
		return Keys{}, fmt.Errorf("gssdr: cannot generate keys: %w", err)
	}
	secret := chance[:block]
	salt := chance[block : 2*block]
	iv := chance[2*block : 3*block]
	seed := chance[3*block:]
	key := []byte(base64.StdEncoding.EncodeToString(append(bytes.Clone(seed), 0)))[:keyLetters]
	sealed, err := encrypt(secret, salt, iv, key)
	if err != nil {
		return Keys{}, err
	}
	k := Keys{cipher: make([]byte, cipherSize), rand: make([]byte, randSize), key: key}
	copy(k.cipher, sealed)
	copy(k.cipher[saltAt:], salt)
	copy(k.cipher[ivAt:], iv)
	copy(k.rand, secret)
	for _, file := range [][]byte{k.cipher, k.rand} {
		binary.LittleEndian.PutUint32(file[len(file)-sumSize:], checksum(file[:len(file)-sumSize]))
	}
	return k, nil
}

// ParseKeys reads the contents of hadr.key.cipher and hadr.key.rand. The error matches
// [ErrInvalid].
func ParseKeys(cipher, rand []byte) (Keys, error) {
	var errs []error
	for _, f := range []struct {
		name string
		text []byte
		size int
	}{{KeyCipherName, cipher, cipherSize}, {KeyRandName, rand, randSize}} {
		if len(f.text) != f.size {
			errs = append(errs, fmt.Errorf("%s has %d bytes, want %d", f.name, len(f.text), f.size))
		} else if binary.LittleEndian.Uint32(f.text[f.size-sumSize:]) != checksum(f.text[:f.size-sumSize]) {
			errs = append(errs, fmt.Errorf("%s is damaged: checksum mismatch", f.name))
		}
	}
	if errs != nil {
		return Keys{}, fmt.Errorf("%w keys: %w", ErrInvalid, errors.Join(errs...))
	}
	key, err := decrypt(rand[:block], cipher[saltAt:saltAt+block], cipher[ivAt:ivAt+block], cipher[:block])
	key = bytes.TrimRight(key, "\x00")
	if err != nil || len(key) == 0 || bytes.ContainsFunc(key, isNoLetter) { // about 1 in 500 mismatched files decrypts to valid padding
		return Keys{}, fmt.Errorf("%w keys: %s and %s do not belong together", ErrInvalid, KeyCipherName, KeyRandName)
	}
	return Keys{bytes.Clone(cipher), bytes.Clone(rand), key}, nil
}

// isNoLetter reports whether r is outside the base64 alphabet.
func isNoLetter(r rune) bool {
	return !('a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' || '0' <= r && r <= '9' || r == '+' || r == '/' || r == '=')
}

// Files returns the contents of hadr.key.cipher and hadr.key.rand, which are secret.
func (k Keys) Files() (cipher, rand []byte) { return bytes.Clone(k.cipher), bytes.Clone(k.rand) }

// Format prints asterisks for every verb.
func (k Keys) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, "***") }

// Seal encrypts a login for [UserInfo], like "gs_encrypt -f hadr". The result differs on each call.
// Outside tests, random should be crypto/rand.Reader. The result reveals part of the key files, so
// store it only in the database.
func (k Keys) Seal(l Login, random io.Reader) (string, error) {
	if k.key == nil {
		return "", fmt.Errorf("%w: no keys", ErrInvalid)
	}
	iv := make([]byte, block)
	if _, err := io.ReadFull(random, iv); err != nil {
		return "", fmt.Errorf("gssdr: cannot encrypt the login: %w", err)
	}
	secret := k.rand[:block]
	sealed, err := encrypt(k.key, secret, iv, []byte(l.Name+"|"+l.password))
	if err != nil {
		return "", err
	}
	return base64.StdEncoding.EncodeToString(append(append(sealed, iv...), secret...)), nil
}

// Open decrypts a [UserInfo] value. The error matches [ErrOtherKeys] if the value needs different
// key files, and [ErrInvalid] if it is malformed.
func (k Keys) Open(text string) (Login, error) {
	raw, err := base64.StdEncoding.DecodeString(strings.TrimSpace(text))
	if err != nil || len(raw) < 3*block || len(raw)%block != 0 {
		return Login{}, fmt.Errorf("%w: %s is damaged", ErrInvalid, UserInfo)
	}
	end := len(raw) - 2*block
	if k.key == nil || !bytes.Equal(raw[end+block:], k.rand[:block]) {
		return Login{}, ErrOtherKeys
	}
	plain, err := decrypt(k.key, raw[end+block:], raw[end:end+block], raw[:end])
	if err != nil {
		return Login{}, ErrOtherKeys // same random bytes, but a different cipher file
	}
	l, err := splitLogin(string(plain))
	if err != nil {
		return Login{}, fmt.Errorf("%w: %s: %w", ErrInvalid, UserInfo, err)
	}
	return l, nil
}

// padding is the byte that marks the end of the plaintext. Zeros fill the rest of the block
// (ISO/IEC 7816-4).
const padding = 0x80

func blockMode(password, salt []byte) (cipher.Block, error) {
	key, err := pbkdf2.Key(sha256.New, string(password), salt, rounds, block)
	if err != nil {
		return nil, fmt.Errorf("gssdr: cannot derive a key: %w", err)
	}
	return aes.NewCipher(key)
}

func encrypt(password, salt, iv, plain []byte) ([]byte, error) {
	b, err := blockMode(password, salt)
	if err != nil {
		return nil, err
	}
	padded := make([]byte, (len(plain)/block+1)*block)
	copy(padded, plain)
	padded[len(plain)] = padding
	cipher.NewCBCEncrypter(b, iv).CryptBlocks(padded, padded)
	return padded, nil
}

func decrypt(password, salt, iv, sealed []byte) ([]byte, error) {
	b, err := blockMode(password, salt)
	if err != nil {
		return nil, err
	}
	plain := make([]byte, len(sealed))
	cipher.NewCBCDecrypter(b, iv).CryptBlocks(plain, sealed)
	end := bytes.LastIndexByte(plain, padding)
	if end < len(plain)-block || end < 0 || len(bytes.Trim(plain[end+1:], "\x00")) > 0 {
		return nil, errors.New("the text has no terminator")
	}
	return plain[:end], nil
}

// checksum computes the checksum of the key files. It uses the table of the standard, reflected
// CRC-32, but shifts in the opposite direction.
func checksum(text []byte) uint32 {
	sum := ^uint32(0)
	for _, b := range text {
		sum = crc32.IEEETable[byte(sum>>24)^b] ^ sum<<8
	}
	return ^sum
}
