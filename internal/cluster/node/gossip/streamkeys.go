package gossip

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"errors"
	"net/http"
)

// StreamCiphers returns a cipher for each direction of the stream that follows a signed request and its response.
// Both nodes derive the same keys from those headers. The keys depend on the nonce of the request and the time of the
// response, so no other stream has them.
func (t *Keyring) StreamCiphers(request, response http.Header) (toServer, toClient cipher.AEAD, err error) {
	k := t.responseKeys(request, response)
	if k == nil {
		return nil, nil, ErrSignature
	}
	salt := []byte(request.Get(headerSignature) + response.Get(headerSignature))
	toServer, serverErr := k.deriveStreamCipher(salt, "supvisors stream to server")
	toClient, clientErr := k.deriveStreamCipher(salt, "supvisors stream to client")
	return toServer, toClient, errors.Join(serverErr, clientErr)
}

func (k *keys) deriveStreamCipher(salt []byte, direction string) (cipher.AEAD, error) {
	key, err := hkdf.Key(sha256.New, k.sign[:], salt, direction, sha256.Size)
	if err != nil {
		return nil, err
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCM(block)
}
