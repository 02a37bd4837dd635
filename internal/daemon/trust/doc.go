// Package trust stores the certificates and public keys that a node trusts, and verifies signed files against
// them. Start reading at [Store] and [Store.ReadSigned].
//
// The store is a directory of PEM files that only the daemon's user or root may write. Signatures are detached:
// FILE.sig holds the base64 encoding of an RSA-PSS (SHA-256), ECDSA (ASN.1, SHA-256) or Ed25519 signature of
// FILE. Every key in the store is trusted equally for any file, and a signature covers neither the file's name
// nor the time of signing. Certificate chains are not followed: a certificate only vouches for its own key.
//
// The package guarantees that:
//
//   - ReadSigned returns exactly the bytes that were verified.
//   - Expired certificates and weak keys are never accepted.
//   - Private keys are never stored.
//   - Files in the store are replaced atomically.
//
// All methods are safe for concurrent use. The package uses neither the network nor a cache, so removing a key
// takes effect at once.
package trust
