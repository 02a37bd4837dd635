package certs

import (
	"crypto/ecdsa"
	"errors"
	"maps"
	"slices"
)

// Holders returns the members that have the CA key and were not removed, by key fingerprint.
func (s Shared) Holders() map[string]Member {
	holders := maps.Clone(s.Nodes)
	maps.DeleteFunc(holders, func(_ string, m Member) bool { return !m.Authority || m.Removed })
	return holders
}

// RevokedHolders returns the revoked nodes that have had the CA key, by key fingerprint.
func (s Shared) RevokedHolders() map[string]Member {
	holders := map[string]Member{}
	for key, m := range s.Revoked {
		if m.Authority {
			holders[key] = m
		}
	}
	return holders
}

// Nicks returns the sorted nicks of members, without duplicates.
func Nicks(members map[string]Member) (nicks []string) {
	for _, m := range members {
		nicks = append(nicks, m.Nick)
	}
	slices.Sort(nicks)
	return slices.Compact(nicks)
}

// CheckAuthorityKey returns an error unless key is the private key of the CA certificate ca. Both are in PEM.
func CheckAuthorityKey(ca, key []byte) error {
	cert, err := parseCert(ca)
	if err != nil {
		return err
	}
	signer, err := parseKey(key)
	if err != nil {
		return err
	}
	if public, ok := signer.Public().(*ecdsa.PublicKey); !ok || !public.Equal(cert.PublicKey) {
		return errors.New("the key belongs to another authority: it does not match the CA certificate")
	}
	return nil
}
