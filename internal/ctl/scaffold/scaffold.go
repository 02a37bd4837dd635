package scaffold

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process/domain"
)

// Options holds the user's choices.
type Options struct {
	Folder string
	// Name is the name of the app. If it is empty, the app is named after the folder.
	Name string
	// Domains may be empty.
	Domains []domain.Entry
}

// Report describes the file that Create has written.
type Report struct {
	Path, App string
	// Sources names what was recognized, such as "Procfile" and "Django".
	Sources []string
	// Assumptions and Tasks hold sentences. The user must do the tasks before the first deploy.
	Assumptions, Tasks []string
	// HostTools lists the software that the hosts must have.
	HostTools []string
	// EnvFile is the path of the dotenv file that best suits production, or "".
	EnvFile string
}

// Create writes the app file of a folder. It fails if anything has that name, even a dangling link.
func Create(ctx context.Context, o Options) (Report, error) {
	path := filepath.Join(o.Folder, config.AppFile)
	if _, err := os.Lstat(path); err == nil {
		return Report{}, newExistsError(path)
	}
	p, err := openProject(ctx, o.Folder)
	if err != nil {
		return Report{}, err
	}
	d := &draft{project: p, domains: o.Domains, report: Report{Path: path, App: o.Name}}
	if o.Name == "" {
		d.nameAfterFolder()
	}
	if err := d.addProcfile(); err != nil {
		return Report{}, err
	}
	d.addStacks()
	d.unbufferPython()
	d.runOnlyLine()
	d.completePrograms()
	d.restoreBuildResults()
	d.protectLocalFiles()
	if err := cmp.Or(ctx.Err(), p.err, p.git.Err); err != nil {
		return Report{}, err
	}
	text := d.render()
	if _, err := config.ReadAppHeader(path, text); err != nil {
		return Report{}, fmt.Errorf("nothing was written, because the file would be invalid: %w", err)
	}
	if d.needsPHPServer {
		if err := writePHPServer(p); err != nil {
			return Report{}, err
		}
	}
	return d.report, writeNewFile(path, text)
}

func newExistsError(path string) error {
	return fmt.Errorf("%s already exists, and was not changed: edit it, or remove it and run init again", path)
}

func writeNewFile(path string, text []byte) error {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if errors.Is(err, fs.ErrExist) {
		return newExistsError(path)
	}
	if err != nil {
		return err
	}
	_, err = file.Write(text)
	err = errors.Join(err, file.Close())
	if err != nil {
		// A truncated file could lack the patterns that keep passwords out of the upload.
		return errors.Join(err, os.Remove(path))
	}
	return nil
}

func (d *draft) nameAfterFolder() {
	d.report.App = cmp.Or(makeValidName(d.project.name), "app")
	if d.report.App != d.project.name {
		d.assume("The app is named %s, because the folder's name %q is not a valid app name.", d.report.App, d.project.name)
	}
}

// makeValidName turns text into the name of an app or a program. It returns "" if no character is usable.
func makeValidName(text string) string {
	const maxLength = 64
	if config.CheckName(text) == nil {
		return text
	}
	name := strings.Join(regexp.MustCompile(`\w+`).FindAllString(text, -1), "-")
	return name[:min(len(name), maxLength)]
}
