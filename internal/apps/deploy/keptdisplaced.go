package deploy

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"slices"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/config"
)

// missingSums returns the checksums of the parts of a displaced version that the store lacks.
func (s displacedStore) missingSums(v rollout.Displaced) []string {
	return slices.Compact(slices.DeleteFunc(displacedSums(v), s.has))
}

// copyDisplaced fetches the displaced versions of a subject, which at first only the losing side of the partition has.
func (k *keptCopier) copyDisplaced(r rollout.Rollout) error {
	d, store := k.driver, k.driver.displacedStore(r.Subject)
	var errs []error
	for _, v := range r.Displaced {
		for _, sum := range store.missingSums(v) {
			err := d.fetcher.fetch(d.ctx, r.Subject, sum, "", func(from io.Reader) error {
				if r.Subject.Kind() == rollout.Set || sum != v.Original.Sum {
					return store.addFiles(sum, from)
				}
				return store.add(sum, &checkedReader{from: io.LimitReader(from, v.Original.Size), hash: sha256.New(), sum: sum})
			})
			if err != nil {
				errs = append(errs, fmt.Errorf("fetch %s: %w", r.Subject.Title(v.Version()), err))
			}
		}
	}
	return errors.Join(errs...)
}

// addFiles stores a set or a manifest, if it has the given checksum.
func (s displacedStore) addFiles(sum string, from io.Reader) error {
	data, err := io.ReadAll(io.LimitReader(from, max(maxManifestBytes, 2*config.MaxSetBytes)))
	if err != nil {
		return err
	}
	var decoded files
	if json.Unmarshal(data, &decoded) != nil || decoded.sum() != sum {
		return errWrongSum
	}
	return s.add(sum, bytes.NewReader(data))
}

// checkedReader ends with errWrongSum instead of io.EOF unless its content has the expected checksum.
type checkedReader struct {
	from io.Reader
	hash hash.Hash
	sum  string
}

// Read implements io.Reader.
func (r *checkedReader) Read(p []byte) (int, error) {
	n, err := r.from.Read(p)
	r.hash.Write(p[:n])
	if err == io.EOF && hex.EncodeToString(r.hash.Sum(nil)) != r.sum {
		return n, errWrongSum
	}
	return n, err
}
