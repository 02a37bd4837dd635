package dns

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"

	"github.com/supvisors/supvisors/internal/lib/disk"
)

// replacedFolder is the folder in the state folder that has, for each app, the content that its templates have replaced.
const replacedFolder = "replaced-targets"

// generatedText describes the content that a template last gave its target.
type generatedText struct {
	app string // app is empty for a template outside an app.
	sum [sha256.Size]byte
}

// keepForeignContent copies the target of an app's template before it is replaced or removed, because the app may have
// written it. Content that the daemon has generated since its start needs no copy.
func (t *Templates) keepForeignContent(app, name string, file *target) error {
	sum := sha256.Sum256(file.text)
	if app == "" || len(file.text) == 0 || t.generated.Get(name).sum == sum {
		return nil
	}
	folder := t.deps.State.Path(filepath.Join(replacedFolder, app))
	kept := filepath.Join(folder, fmt.Sprintf("%.50s.%.8x", filepath.Base(name), sum))
	if _, err := os.Stat(kept); err == nil {
		return nil
	}
	err := os.MkdirAll(folder, 0o700)
	if err == nil {
		err = disk.Replace(kept, file.text, 0o600)
	}
	if err != nil {
		return fmt.Errorf("keep a copy of %s: %w", name, err)
	}
	t.deps.Log.Info("kept a copy of a file that a template replaces", "target", name, "copy", kept)
	return nil
}
