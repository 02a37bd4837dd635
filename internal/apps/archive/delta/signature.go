package delta

import (
	"bytes"
	"errors"
	"io"
	"slices"
)

const signatureMagic = "supvisors signature 1\n"

// maxChunks bounds the memory of both sides. It suffices for about 250,000 files. The rest of a larger base is not used.
const maxChunks = 1 << 19

// MaxSignatureBytes is the size of the longest signature.
const MaxSignatureBytes = len(signatureMagic) + maxChunks*hashSize

// A Signature lists the chunks that the receiver has. The zero value lists none.
type Signature struct {
	hashes []byte
	// byHash has the numbers of the chunks, sorted by their hashes. A map would need several times the memory.
	byHash []int32
}

// ReadSignature reads the result of Base.Signature.
func ReadSignature(from io.Reader) (*Signature, error) {
	data, err := io.ReadAll(io.LimitReader(from, int64(MaxSignatureBytes)+1))
	if err != nil {
		return nil, err
	}
	hashes, hasMagic := bytes.CutPrefix(data, []byte(signatureMagic))
	if !hasMagic || len(data) > MaxSignatureBytes || len(hashes)%hashSize != 0 {
		return nil, errors.New("the signature of the base is malformed")
	}
	s := &Signature{hashes: hashes, byHash: make([]int32, len(hashes)/hashSize)}
	for i := range s.byHash {
		s.byHash[i] = int32(i)
	}
	slices.SortFunc(s.byHash, func(a, b int32) int { return bytes.Compare(s.hash(a), s.hash(b)) })
	return s, nil
}

func (s *Signature) hash(number int32) []byte { return s.hashes[number*hashSize:][:hashSize] }

// find returns the number that a chunk has in the base. Among equal chunks, it chooses the preferred one.
func (s *Signature) find(chunk []byte, preferred int32) (number int32, isFound bool) {
	if len(s.byHash) == 0 {
		return 0, false
	}
	hash := hashChunk(chunk)
	if int(preferred) < len(s.byHash) && bytes.Equal(s.hash(preferred), hash[:]) {
		return preferred, true
	}
	i, isFound := slices.BinarySearchFunc(s.byHash, hash, func(number int32, hash [hashSize]byte) int {
		return bytes.Compare(s.hash(number), hash[:])
	})
	if !isFound {
		return 0, false
	}
	return s.byHash[i], true
}
