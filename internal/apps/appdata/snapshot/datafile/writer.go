package datafile

import (
	"archive/tar"
	"bufio"
	"cmp"
	"encoding/json"
	"io"
	"time"

	"github.com/klauspost/compress/gzip"
)

const (
	headerName = "supvisors-data.json"
	format     = 1
	bufferSize = 64 << 10
)

// A Header describes an archive.
type Header struct {
	Format  int       `json:"format"` // NewWriter sets Format.
	App     string    `json:"app"`
	Node    string    `json:"node"`
	Time    time.Time `json:"time"` // Time is the instant of the snapshot.
	Folders []string  `json:"folders"`
	Entries int64     `json:"entries"`
	Bytes   int64     `json:"bytes"` // Bytes is the total size of the files.
}

// A Writer writes an archive.
type Writer struct {
	buffer *bufio.Writer
	gzip   *gzip.Writer
	tar    *tar.Writer
}

// NewWriter begins an archive. The header must have the totals of the entries that follow.
func NewWriter(out io.Writer, h Header) (*Writer, error) {
	h.Format = format
	text, err := json.Marshal(h)
	if err != nil {
		return nil, err
	}
	w := &Writer{buffer: bufio.NewWriterSize(out, bufferSize)}
	w.gzip = gzip.NewWriter(w.buffer)
	w.tar = tar.NewWriter(w.gzip)
	first := &tar.Header{Name: headerName, Mode: 0o600, Size: int64(len(text)), ModTime: h.Time.Truncate(time.Second)}
	if err := w.tar.WriteHeader(first); err != nil {
		return nil, err
	}
	_, err = w.Write(text)
	return w, err
}

// Add begins an entry. The caller then writes e.Size bytes.
func (w *Writer) Add(e Entry) error {
	if e.Kind == Dir {
		e.Path += "/"
	}
	return w.tar.WriteHeader(&tar.Header{
		Format: tar.FormatPAX, Name: e.Path, Typeflag: byte(e.Kind), Mode: int64(e.Mode), Size: e.Size,
		ModTime: time.Unix(0, e.ModTime), Linkname: e.Target,
		Uname: e.Owner, Gname: e.Group, Uid: nobody, Gid: nobody,
	})
}

// nobody is the numeric owner of all entries. With 0, tar would give an app's setuid files to root on a host that
// lacks the app's account.
const nobody = 65534

// Write adds content to the current entry.
func (w *Writer) Write(p []byte) (int, error) { return w.tar.Write(p) }

// Close completes the archive. It does not close the underlying writer.
func (w *Writer) Close() error { return cmp.Or(w.tar.Close(), w.gzip.Close(), w.buffer.Flush()) }
