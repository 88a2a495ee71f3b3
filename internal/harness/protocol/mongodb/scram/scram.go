// Package scram is the server's side of SCRAM (RFC 5802) for a server that has no accounts, and lets everybody in.
//
// A client also checks that the server knows its password, which it never sends. So the server takes the password from where
// the program has it: package passwords lists the candidates, and the client's proof shows which one is right.
package scram

import (
	"crypto/hmac"
	"crypto/md5"
	"crypto/pbkdf2"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"errors"
	"fmt"
	"hash"
	"iter"
	"regexp"
	"strings"

	"golang.org/x/text/unicode/norm"
)

// The mechanisms, as MongoDB has them.
const (
	SHA1   = "SCRAM-SHA-1"
	SHA256 = "SCRAM-SHA-256"
)

var hashes = map[string]func() hash.Hash{SHA1: sha1.New, SHA256: sha256.New}

// The server's part of an exchange is the same each time, so that runs repeat. The values are those of the example in
// RFC 7677, whose number of iterations is the least that drivers accept.
const (
	nonce      = "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0"
	salt       = "\x5b\x6d\x99\x68\x9d\x12\x35\x8e\xec\xa0\x4b\x14\x12\x36\xfa\x81"
	iterations = 4096
)

// The errors of an exchange.
var (
	ErrMalformed       = errors.New("malformed SCRAM message")
	ErrUnknownPassword = errors.New("unknown password")
)

// Exchange is one login.
type Exchange struct {
	User, mechanism string
	// transcript holds the first message of each side.
	transcript string
}

var clientFirst = regexp.MustCompile(`^[ny],[^,]*,(n=([^,]*),r=([^,]+).*)$`)

// Begin answers the client's first message.
func Begin(mechanism, message string) (x *Exchange, answer string, err error) {
	match := clientFirst.FindStringSubmatch(message)
	if match == nil || hashes[mechanism] == nil {
		return nil, "", ErrMalformed
	}
	user := strings.NewReplacer("=2C", ",", "=3D", "=").Replace(match[2])
	answer = fmt.Sprintf("r=%s%s,s=%s,i=%d", match[3], nonce, base64.StdEncoding.EncodeToString([]byte(salt)), iterations)
	return &Exchange{User: user, mechanism: mechanism, transcript: match[1] + "," + answer}, answer, nil
}

// Keys caches salted passwords, each of which takes a millisecond or more to compute.
type Keys map[credentials][]byte

type credentials struct{ mechanism, user, password string }

// Finish answers the client's last message, if that was made with one of some passwords.
func (x *Exchange) Finish(message string, passwords iter.Seq[string], keys Keys) (answer string, err error) {
	withoutProof, encoded, _ := strings.Cut(message, ",p=")
	proof, err := base64.StdEncoding.DecodeString(encoded)
	if err != nil || len(proof) == 0 {
		return "", ErrMalformed
	}
	signed := x.transcript + "," + withoutProof
	for password := range passwords {
		salted, err := keys.salted(credentials{x.mechanism, x.User, password})
		if err != nil {
			return "", err
		}
		if hmac.Equal(proof, x.proof(salted, signed)) {
			return "v=" + base64.StdEncoding.EncodeToString(x.sign(x.sign(salted, "Server Key"), signed)), nil
		}
	}
	return "", ErrUnknownPassword
}

func (k Keys) salted(c credentials) (key []byte, err error) {
	if k[c] == nil {
		prepared := norm.NFKC.String(c.password) // SASLprep does no more to visible characters.
		if c.mechanism == SHA1 {
			prepared = fmt.Sprintf("%x", md5.Sum([]byte(c.user+":mongo:"+c.password)))
		}
		h := hashes[c.mechanism]
		k[c], err = pbkdf2.Key(h, prepared, []byte(salt), iterations, h().Size())
	}
	return k[c], err
}

func (x *Exchange) proof(salted []byte, signed string) []byte {
	clientKey, storedKey := x.sign(salted, "Client Key"), hashes[x.mechanism]()
	storedKey.Write(clientKey)
	proof := x.sign(storedKey.Sum(nil), signed)
	subtle.XORBytes(proof, proof, clientKey)
	return proof
}

func (x *Exchange) sign(key []byte, text string) []byte {
	mac := hmac.New(hashes[x.mechanism], key)
	mac.Write([]byte(text))
	return mac.Sum(nil)
}
