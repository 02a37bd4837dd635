package legacyui

import (
	"bytes"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"fmt"
	"io"
	"io/fs"
	"mime"
	"net/http"
	"path"
	"time"

	"github.com/supvisors/supvisors/internal/lib/safepath"
)

//go:embed static
var static embed.FS

// file is a static file, such as a style sheet or an image.
type file struct {
	contentType string
	etag        string
	modified    time.Time
	data        []byte
}

// readFiles returns the embedded files by path. Embedded files have no modification time, so the caller
// supplies one.
func readFiles(modified time.Time) map[string]file {
	files := map[string]file{}
	root, err := fs.Sub(static, "static")
	if err == nil {
		err = fs.WalkDir(root, ".", func(name string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() {
				return err
			}
			data, err := fs.ReadFile(root, name)
			files[name] = newFile(name, data, modified)
			return err
		})
	}
	if err != nil {
		panic("embedded files: " + err.Error()) // reading embedded files cannot fail
	}
	return files
}

// mediaTypes lists the types of the embedded files, because package mime would first read the system's MIME
// tables.
var mediaTypes = map[string]string{".css": "text/css; charset=utf-8", ".gif": "image/gif", ".png": "image/png"}

func newFile(name string, data []byte, modified time.Time) file {
	sum := sha256.Sum256(data)
	kind, known := mediaTypes[path.Ext(name)]
	if !known {
		kind = mime.TypeByExtension(path.Ext(name))
	}
	return file{contentType: kind, etag: `"` + hex.EncodeToString(sum[:8]) + `"`, modified: modified, data: data}
}

// serve responds with the file, or with 304 if the client has it cached.
func (f file) serve(w http.ResponseWriter, r *http.Request) {
	h := w.Header()
	h.Set("Content-Type", f.contentType)
	h.Set("ETag", f.etag)
	h.Set("Cache-Control", "no-cache") // revalidate, since an upgrade may change the file
	http.ServeContent(w, r, "", f.modified, bytes.NewReader(f.data))
}

// maxThemeFile is the maximum size in bytes of a custom icon or style sheet.
const maxThemeFile = 1 << 20

// frame holds the custom name, icon and style sheets of all pages. The paths are relative URLs.
type frame struct {
	Software string
	Icon     string // empty if there is no custom icon
	Styles   []string
}

// loadTheme reads the custom icon and style sheets and adds them to the static files. It skips unreadable
// files.
func (p *Pages) loadTheme(look Theme) frame {
	f := frame{Software: look.SoftwareName}
	if look.SoftwareIcon != "" {
		name := "images/software" + path.Ext(look.SoftwareIcon)
		if p.addFile(name, look.SoftwareIcon) {
			f.Icon = name
		}
	}
	for i, file := range look.CSSFiles {
		name := fmt.Sprintf("stylesheets/user%d.css", i+1)
		if p.addFile(name, file) {
			f.Styles = append(f.Styles, name)
		}
	}
	return f
}

func (p *Pages) addFile(name, path string) bool {
	data, err := readLimited(path)
	if err != nil {
		p.Log.Warn("file is left out of the pages", "file", path, "error", err)
		return false
	}
	p.files[name] = newFile(name, data, time.Now())
	return true
}

func readLimited(path string) ([]byte, error) {
	f, _, err := safepath.OpenRegular(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	data, err := io.ReadAll(io.LimitReader(f, maxThemeFile+1))
	if err == nil && len(data) > maxThemeFile {
		err = fmt.Errorf("it is larger than %d bytes", maxThemeFile)
	}
	return data, err
}
