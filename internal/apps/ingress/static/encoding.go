package static

import (
	"bytes"
	"io"
	"net/http"
	"time"
)

// gzippedSVG is the extension of images that browsers show only with Content-Encoding: gzip.
const gzippedSVG = ".svgz"

// encodings lists the formats of precompressed files, in the order of preference.
var encodings = []struct{ name, extension string }{
	{name: "br", extension: ".br"},
	{name: "zstd", extension: ".zst"},
	{name: "gzip", extension: ".gz"},
}

// A precompressed file is a copy that a build has put beside its source, such as app.js.br.
type precompressed struct {
	*file
	encoding string
}

// openPrecompressed opens the usable copies of a file, in the order of preference. Uploads are never used as copies,
// because a visitor could otherwise replace the content of another visitor's file.
func (h *handler) openPrecompressed(source *file, prefix string) (copies []precompressed) {
	if extensionOf(source.name) == gzippedSVG {
		return nil
	}
	for _, e := range encodings {
		f, err := h.site.open(source.name + e.extension)
		switch {
		case err != nil: // The source can be served in any case.
		case f.id.size == 0, f.isOlderThan(source), h.isUpload(f, prefix):
			f.Close()
		default:
			copies = append(copies, precompressed{file: f, encoding: e.name})
		}
	}
	return copies
}

// isOlderThan compares modification times. Some compressors copy only the whole seconds of the source's time.
func (f *file) isOlderThan(source *file) bool {
	if f.modified.Nanosecond() == 0 {
		return f.modified.Before(source.modified.Truncate(time.Second))
	}
	return f.modified.Before(source.modified)
}

func isWorthCompressing(f *file) bool {
	return isCompressible(contentTypeOf(f.name)) && extensionOf(f.name) != gzippedSVG &&
		f.id.size >= minCompressedSize && f.id.size <= maxCompressedSize
}

// A representation is the form in which a file is sent.
type representation struct {
	content io.ReadSeeker
	// encoding is "" if content is not compressed.
	encoding string
	// tag is the result of cache.findTag for the file from which content comes.
	tag string
}

// chooseRepresentation prefers a precompressed copy to the server's own compression. A range always refers to the file
// itself, because the replicas may have different copies.
func (h *handler) chooseRepresentation(r *http.Request, f *file, copies []precompressed) (representation, error) {
	mayUse := func(encoding string) bool {
		return r.Header.Get("Range") == "" && accepts(r, "Accept-Encoding", encoding)
	}
	for _, c := range copies {
		if mayUse(c.encoding) {
			tag, err := h.cache.findTag(c.file)
			return representation{content: c.newReader(), encoding: c.encoding, tag: tag}, err
		}
	}
	tag, err := h.cache.findTag(f)
	switch {
	case err != nil:
		return representation{}, err
	case extensionOf(f.name) == gzippedSVG:
		return representation{content: f.newReader(), encoding: "gzip", tag: tag}, nil
	case isWorthCompressing(f) && mayUse("gzip"):
		compressed, err := h.cache.compress(f)
		return representation{content: bytes.NewReader(compressed), encoding: "gzip", tag: tag}, err
	}
	return representation{content: f.newReader(), tag: tag}, nil
}

// formatETag returns a weak validator for compressed content, so that no client tries to complete it with a range.
func (r representation) formatETag() string {
	if r.encoding == "" {
		return `"` + r.tag + `"`
	}
	return `W/"` + r.tag + "-" + r.encoding + `"`
}
