package deploy

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"strings"
	"testing"
)

func TestDisplacedStoreRejectsDamagedCopy(t *testing.T) {
	sum := fmt.Sprintf("%x", sha256.Sum256([]byte("archive")))
	for content, want := range map[string]error{"archive": nil, "arch": errWrongSum} {
		store := displacedStore{dir: t.TempDir()}
		err := store.add(sum, &checkedReader{from: strings.NewReader(content), hash: sha256.New(), sum: sum})
		if !errors.Is(err, want) || store.has(sum) != (want == nil) {
			t.Errorf("%q: got %v, stored: %t; want %v", content, err, store.has(sum), want)
		}
	}
}
