package lines

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"sync"
)

// sum is the format of the final JSON member of a sealed line, which holds the CRC-32C of all preceding bytes.
const sum = `,"crc":"%08x"}` + "\n"

const sumSize = len(`,"crc":"01234567"}` + "\n")

var castagnoli = sync.OnceValue(func() *crc32.Table { return crc32.MakeTable(crc32.Castagnoli) })

// Seal turns a non-empty JSON object into a line that ends with a checksum.
func Seal(object []byte) []byte {
	body := object[:len(object)-1]
	return fmt.Appendf(bytes.Clone(body), sum, crc32.Checksum(body, castagnoli()))
}

// HasValidChecksum reports whether a line from Seal still matches its checksum.
func HasValidChecksum(line []byte) bool {
	body := line[:max(0, len(line)-sumSize)]
	return string(line[len(body):]) == fmt.Sprintf(sum, crc32.Checksum(body, castagnoli()))
}

// Unseal verifies the checksum of a line from Seal and decodes its JSON.
func Unseal(line []byte, into any) error {
	if !HasValidChecksum(line) {
		return errors.New("wrong checksum")
	}
	return json.Unmarshal(line, into)
}
