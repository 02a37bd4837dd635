package deploy

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/iotest"

	"github.com/supvisors/supvisors/internal/apps/rollout"
)

// testLink connects a contentClient to a contentServer, and injects faults.
type testLink struct {
	content  []byte // content is nil if the node has none.
	arrivals arrivals
	// cutAfter limits the bytes of each response, and maxRequest those of each request, unless they are 0.
	cutAfter, maxRequest int
	// beforeDelta runs when the signature has been made.
	beforeDelta func()
	sent        int
}

func (l *testLink) open(contentID) (io.ReadCloser, error) {
	if l.content == nil {
		return nil, fs.ErrNotExist
	}
	return io.NopCloser(bytes.NewReader(l.content)), nil
}

func (l *testLink) request(ctx context.Context, method, _, path string, body []byte) (io.ReadCloser, error) {
	server := contentServer{ctx: ctx, open: l.open, arrivals: &l.arrivals}
	w, r := httptest.NewRecorder(), httptest.NewRequest(method, path, bytes.NewReader(body))
	switch {
	case l.maxRequest > 0 && len(body) > l.maxRequest:
		return nil, os.ErrDeadlineExceeded
	case r.URL.Path == contentPath:
		server.sendWhole(w, r)
	case r.URL.Path == presencePath:
		server.sendPresence(w, r)
	default:
		if l.beforeDelta != nil {
			l.beforeDelta()
		}
		server.sendDelta(w, r)
	}
	if w.Code != http.StatusOK {
		return nil, errors.New(w.Body.String())
	}
	end := io.EOF
	if l.cutAfter > 0 && w.Body.Len() > l.cutAfter {
		w.Body.Truncate(l.cutAfter)
		end = io.ErrUnexpectedEOF
	}
	l.sent += len(body) + w.Body.Len()
	return io.NopCloser(io.MultiReader(w.Body, iotest.ErrReader(end))), nil
}

func TestDownload(t *testing.T) {
	const size = 3 << 20
	want := make([]byte, size)
	rand.NewChaCha8([32]byte{}).Read(want)
	id := contentID{sum: fmt.Sprintf("%x", sha256.Sum256(want))}
	similar := slices.Concat(want[:size/2], []byte("a removed line"), want[size/2:])
	changing := slices.Clone(similar)
	for name, test := range map[string]struct {
		base       []byte
		link       *testLink
		isDiskBad  bool
		maxPercent int // maxPercent limits the traffic, relative to the size of the archive.
		wantErr    error
	}{
		"similar base":       {base: similar, maxPercent: 10},
		"no base":            {maxPercent: 100},
		"truncated base":     {base: want[:size/2], maxPercent: 60},
		"base of zeros":      {base: make([]byte, size), maxPercent: 100},
		"base that changes":  {base: changing, link: &testLink{content: want, beforeDelta: func() { clear(changing) }}, maxPercent: 110},
		"signature too slow": {base: similar, link: &testLink{content: want, maxRequest: 50}, maxPercent: 100},
		"interrupted whole":  {link: &testLink{content: want, cutAfter: size / 10}, maxPercent: 100},
		"interrupted delta":  {base: want[size/2:], link: &testLink{content: want, cutAfter: size / 10}, maxPercent: 60},
		"node without it":    {base: similar, link: &testLink{}, wantErr: errNotOnNode},
		"damaged sender":     {base: similar, link: &testLink{content: similar}, maxPercent: 100, wantErr: errWrongSum},
		"bad disk":           {base: similar, isDiskBad: true, maxPercent: 10, wantErr: fs.ErrClosed},
	} {
		t.Run(name, func(t *testing.T) {
			file, err := os.Create(filepath.Join(t.TempDir(), "archive"))
			if err != nil {
				t.Fatal(err)
			}
			defer file.Close()
			if test.isDiskBad {
				file.Close()
			}
			link := cmp.Or(test.link, &testLink{content: want})
			d := newDownload(contentClient{request: link.request}, id, size, file)
			if test.base != nil {
				d.baseFile = bytes.NewReader(test.base)
			}
			err = d.repeatWhileGrowing(func() error {
				err := d.fetchFrom(t.Context(), "n1")
				if isPeerError(err) {
					return errors.Join(rollout.ErrNoSource, err)
				}
				return err
			})
			if !errors.Is(err, test.wantErr) {
				t.Fatalf("got the error %v, want %v", err, test.wantErr)
			}
			if got, _ := os.ReadFile(file.Name()); err == nil && !bytes.Equal(got, want) {
				t.Error("the file differs from the archive")
			}
			if percent := link.sent * 100 / size; percent > test.maxPercent {
				t.Errorf("the traffic is %d%% of the archive, want at most %d%%", percent, test.maxPercent)
			}
		})
	}
}
