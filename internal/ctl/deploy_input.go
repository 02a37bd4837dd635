package ctl

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/ctl/upload"
)

// deployInput holds what deploy reads before it connects, because the app file may name the cluster.
type deployInput struct {
	// upload is nil for --back and --follow.
	upload *upload.Upload
	// app is nil if the command line has the name of the app or the release.
	app *upload.AppFile
}

func (d *deployInput) close() {
	if d.upload != nil {
		d.upload.Close()
	}
}

// readDeployInput sets in.input. It returns false after printing why that has failed.
func readDeployInput(ctx context.Context, c *control, in *invocation) (ok bool, err error) {
	if len(in.names) == 0 {
		in.names = []string{"."}
	}
	path, status := in.names[0], exitGeneric
	switch isUpload := !in.isSet("back") && !in.isSet("follow"); {
	case !isUpload && isPath(path):
		status = exitInvalidArgs
		in.input.app, err = upload.ReadAppFile(in.texts("file"), path)
	case isUpload && len(in.names) == 1:
		in.input.upload, err = c.openUpload(path)
		if errors.Is(err, fs.ErrNotExist) {
			status = exitInvalidArgs
			err = fmt.Errorf("there is no folder or archive %s; if this is "+
				"the name of a release, add an archive, a folder, --back or --follow", path)
		}
		if err == nil {
			in.input.app, err = in.input.upload.ReadAppFile(ctx, in.texts("file"))
		}
		if err != nil && in.texts("file") == nil && isMistakenForPath(path) {
			err = fmt.Errorf("%s is the app of the current folder: write deploy without a name", path)
		}
	case isUpload:
		in.input.upload, err = c.openUpload(in.names[1])
	}
	if bad, ok := errors.AsType[*config.Error](err); ok {
		err = bad.Reveal() // The errors quote only the user's own files.
	}
	if err != nil {
		return false, c.failDeploy(status, err)
	}
	return true, nil
}

// isMistakenForPath reports whether a word is the name of the current folder's app, and not the path of another app.
// Many projects have a subfolder with their own name.
func isMistakenForPath(word string) bool {
	_, err := os.Stat(filepath.Join(word, config.AppFile))
	return err != nil && word == readFolderApp()
}

// openUpload opens a folder, an archive or a single file. The path "-" is the standard input.
func (c *control) openUpload(path string) (*upload.Upload, error) {
	if path != "-" {
		return upload.Open(path)
	}
	if c.interactive || c.console.InputIsTerminal() {
		return nil, errors.New("- reads the standard input: pipe an archive into supervisorctl deploy")
	}
	return upload.FromStream(c.console.Input()), nil
}
