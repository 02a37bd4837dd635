package delta

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
)

func randomBytes(size int) []byte {
	data := make([]byte, size)
	rand.NewChaCha8([32]byte{}).Read(data)
	return data
}

// segments returns a file that has one chunk for each letter.
func segments(letters string) (file []byte) {
	for _, letter := range letters {
		file = append(file, strings.Repeat(string(letter), minChunk)+"\x00\x00\xff\xff"...)
	}
	return file
}

// encode returns the base of old, and the delta that gives next.
func encode(t testing.TB, old, next []byte) (*Base, []byte) {
	t.Helper()
	base, err := ReadBase(t.Context(), bytes.NewReader(old))
	if err != nil {
		t.Fatal(err)
	}
	signature, err := ReadSignature(bytes.NewReader(base.Signature()))
	if err != nil {
		t.Fatal(err)
	}
	var delta bytes.Buffer
	w := NewWriter(&delta, signature)
	for piece := range slices.Chunk(next, 37) { // ReadBase sees the same bytes in other pieces.
		w.Write(piece)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return base, delta.Bytes()
}

// roundTrip checks that a delta gives next, and returns the delta.
func roundTrip(t *testing.T, old, next []byte) []byte {
	t.Helper()
	base, delta := encode(t, old, next)
	var got bytes.Buffer
	err := base.Rebuild(t.Context(), &got, bytes.NewReader(delta), int64(len(next)))
	if err != nil || !bytes.Equal(got.Bytes(), next) {
		t.Fatalf("got %d bytes and the error %v, want the %d bytes of the new file", got.Len(), err, len(next))
	}
	return delta
}

func TestOnlyDifferencesTravel(t *testing.T) {
	random, zeros := randomBytes(3<<20), make([]byte, 3<<20)
	tooMany := bytes.Repeat(segments("a"), maxChunks+10)
	for name, test := range map[string]struct {
		old, next []byte
		maxSize   int
	}{
		"empty":           {maxSize: 60},
		"equal":           {old: random, next: random, maxSize: 80},
		"zeros":           {old: zeros, next: zeros, maxSize: 80},
		"shifted":         {old: random[5:], next: random, maxSize: maxChunk},
		"no base":         {next: random, maxSize: len(random) + 500},
		"reordered":       {old: segments("abcdef"), next: segments("defabc"), maxSize: 60},
		"too many chunks": {old: tooMany, next: tooMany[:36_000], maxSize: 60},
	} {
		if size := len(roundTrip(t, test.old, test.next)); size > test.maxSize {
			t.Errorf("%s: the delta has %d bytes, want at most %d", name, size, test.maxSize)
		}
	}
}

func TestFormatIsStable(t *testing.T) {
	rest := append(randomBytes(1<<20), make([]byte, 2*maxChunk)...)
	base, delta := encode(t, append(segments("abc"), rest...), append(segments("bxac"), rest...))
	for file, got := range map[string][]byte{"testdata/signature.1": base.Signature(), "testdata/delta.1": delta} {
		if want, err := os.ReadFile(file); err != nil || !bytes.Equal(got, want) {
			t.Errorf("%s: got %q, want %q (error %v)", file, got, want, err)
		}
	}
}

func TestWriterReportsProgress(t *testing.T) {
	file := randomBytes(flushInterval + maxChunk)
	base, _ := encode(t, file, nil)
	signature, _ := ReadSignature(bytes.NewReader(base.Signature()))
	var sent bytes.Buffer
	if _, err := NewWriter(&sent, signature).Write(file); err != nil || sent.Len() <= len(deltaMagic) {
		t.Errorf("a long unchanged stretch has sent %q with the error %v, want a copy instruction", &sent, err)
	}
}

func TestRebuildRefuses(t *testing.T) {
	base, valid := encode(t, segments("abc"), segments("axc"))
	for delta, want := range map[string]error{
		strings.Repeat("not a delta", 2):              ErrMalformed,
		string(valid) + "more":                        ErrMalformed,
		deltaMagic + "?":                              ErrMalformed,
		deltaMagic + "l\x00":                          ErrMalformed,
		deltaMagic + "c\x00\x00":                      ErrMalformed,
		deltaMagic + "l" + strings.Repeat("\xff", 11): ErrMalformed,
		deltaMagic + "c\x02\x02":                      ErrMismatch,
		strings.Replace(string(valid), "xx", "xy", 1): ErrMismatch,
		deltaMagic + strings.Repeat("c\x00\x03", 10):  ErrTooLarge,
	} {
		if err := base.Rebuild(t.Context(), io.Discard, strings.NewReader(delta), 1000); !errors.Is(err, want) {
			t.Errorf("%q: got %v, want %v", delta, err, want)
		}
	}
	for _, changed := range []string{"a", "abd"} {
		base.file = bytes.NewReader(segments(changed))
		if err := base.Rebuild(t.Context(), io.Discard, bytes.NewReader(valid), 1000); !errors.Is(err, ErrMismatch) {
			t.Errorf("the base has become %q: got %v, want %v", changed, err, ErrMismatch)
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := base.Rebuild(ctx, io.Discard, bytes.NewReader(valid), 1000); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want %v", err, context.Canceled)
	}
}

func TestCutDeltaGivesPrefix(t *testing.T) {
	next := segments("axc")
	base, delta := encode(t, segments("abc"), next)
	var got bytes.Buffer
	for size := range delta {
		got.Reset()
		err := base.Rebuild(t.Context(), &got, bytes.NewReader(delta[:size]), 1000)
		if !errors.Is(err, io.ErrUnexpectedEOF) || !bytes.HasPrefix(next, got.Bytes()) {
			t.Errorf("%d bytes give %q and the error %v", size, &got, err)
		}
	}
	if got.Len() != len(next) {
		t.Errorf("a delta without its last byte gives %d of %d bytes", got.Len(), len(next))
	}
}

func TestReadSignatureRefuses(t *testing.T) {
	for _, text := range []string{"", "<html>", signatureMagic + "odd", signatureMagic + strings.Repeat("sixsix", maxChunks+1)} {
		if _, err := ReadSignature(strings.NewReader(text)); err == nil {
			t.Errorf("%.40q was accepted", text)
		}
	}
}

func FuzzRoundTrip(f *testing.F) {
	f.Add(segments("abca"), segments("caxab"))
	f.Fuzz(func(t *testing.T, old, next []byte) { roundTrip(t, old, next) })
}

func FuzzRebuild(f *testing.F) {
	const limit = 200
	base, valid := encode(f, segments("abc"), segments("axc"))
	f.Add(valid)
	f.Fuzz(func(t *testing.T, delta []byte) {
		var got bytes.Buffer
		err := base.Rebuild(t.Context(), &got, bytes.NewReader(delta), limit)
		sum := sha256.Sum256(got.Bytes())
		if got.Len() > limit || err == nil && !bytes.HasSuffix(delta, sum[:]) {
			t.Errorf("got %q with the error %v", &got, err)
		}
	})
}
