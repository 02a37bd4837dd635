package archive

import (
	"os"
	"slices"
	"testing"

	"github.com/klauspost/compress/zstd"
)

func TestZeroPadding(t *testing.T) {
	bzipped, err := os.ReadFile("testdata/a.tar.bz2")
	if err != nil {
		t.Fatal(err)
	}
	encoder, err := zstd.NewWriter(nil)
	if err != nil {
		t.Fatal(err)
	}
	plain := tarOf("a=1")
	for name, packed := range map[string][]byte{
		"gzip":             gzipped(plain),
		"two gzip streams": append(gzipped(plain[:600]), gzipped(plain[600:])...),
		"bzip2":            bzipped,
		"xz":               xzOf(plain),
		"zstd":             encoder.EncodeAll(plain, nil),
	} {
		t.Run(name, func(t *testing.T) {
			for _, count := range []int{0, 1, 2, 3, 4, 9, 10, 11, 10240, 70001} {
				zeros := make([]byte, count)
				if got, err := unpack(t.Context(), t, slices.Concat(packed, zeros)); got != "a:750:1" || err != nil {
					t.Errorf("%d zeros: got %q, %v; want the file a", count, got, err)
				}
				for fault, damaged := range map[string][]byte{
					"garbage after":  slices.Concat(packed, zeros, []byte("x")),
					"garbage before": slices.Concat(packed, []byte("x"), zeros),
					"a cut before":   slices.Concat(packed[:len(packed)-6], zeros),
				} {
					if Check(t.Context(), fileWith(t, damaged), 100) == nil {
						t.Errorf("an archive with %s %d zeros was accepted", fault, count)
					}
				}
			}
			for cut := 1; cut <= 12; cut++ {
				if Check(t.Context(), fileWith(t, packed[:len(packed)-cut]), 100) == nil {
					t.Errorf("an archive without its last %d bytes was accepted", cut)
				}
			}
		})
	}
}
