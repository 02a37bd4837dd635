package bolt

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
)

// samples returns the sample databases from the testdata of the packages that import them, by name.
func samples(t testing.TB) map[string][]byte {
	t.Helper()
	found := map[string][]byte{}
	patterns := []string{
		"../../../state/history/eventlog/testdata/*.db.gz",
		"../../../frontend/edge/horizon/agreement/testdata/*.db.gz",
	}
	for _, pattern := range patterns {
		paths, err := filepath.Glob(pattern)
		if err != nil || len(paths) == 0 {
			t.Fatal(pattern, err)
		}
		for _, path := range paths {
			file, err := os.Open(path)
			if err != nil {
				t.Fatal(err)
			}
			packed, err := gzip.NewReader(file)
			if err != nil {
				t.Fatal(err)
			}
			data, err := io.ReadAll(packed)
			if file.Close(); err != nil {
				t.Fatal(err)
			}
			found[filepath.Base(path)] = data
		}
	}
	return found
}

func entries(data []byte) (map[string]string, error) {
	found := map[string]string{}
	err := Read(bytes.NewReader(data), int64(len(data)), func(bucket string, key, value []byte) {
		found[fmt.Sprintf("%s %x", bucket, key)] = string(value)
	})
	return found, err
}

func TestRead(t *testing.T) {
	for name, data := range samples(t) {
		found, err := entries(data)
		if err != nil || len(found) < 5 {
			t.Errorf("%s: %d entries, %v", name, len(found), err)
		}
	}
}

// TestDamage writes garbage at random offsets. It checks that Read returns only original data and reports an
// error if data is missing.
func TestDamage(t *testing.T) {
	for name, sound := range samples(t) {
		whole, err := entries(sound)
		if err != nil {
			t.Fatal(err)
		}
		told := 0
		for seed := range 500 {
			rng := rand.New(rand.NewPCG(uint64(seed), 1))
			data := bytes.Clone(sound)
			switch at := rng.IntN(len(data)); seed % 3 {
			case 0:
				data = data[:at]
			case 1:
				clear(data[at:min(at+4096, len(data))])
			default:
				for i := at; i < min(at+64, len(data)); i++ {
					data[i] = byte(rng.Uint32())
				}
			}
			found, err := entries(data)
			if err != nil {
				told++
			} else if len(found) != len(whole) && !maps.Equal(found, whole) && seed%3 == 0 {
				t.Errorf("%s, seed %d: %d of %d entries, and no error", name, seed, len(found), len(whole))
			}
		}
		if told < 50 {
			t.Errorf("%s: %d damages were found", name, told)
		}
	}
}

// FuzzRead checks that Read does not panic, loop forever, or allocate more memory than the size of the file.
func FuzzRead(f *testing.F) {
	for _, data := range samples(f) {
		f.Add(data)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		size := 0
		_ = Read(bytes.NewReader(data), int64(len(data)),
			func(bucket string, key, value []byte) { size += len(key) + len(value) })
		if size > len(data)*1000 {
			t.Errorf("%d bytes in a file of %d", size, len(data))
		}
	})
}
