// Package render reads the sources of [template:x], and fills them with the endpoints of services.
package render

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"syscall"
	"text/template"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/service/directory"
)

// maxText bounds a source and the text that is made of it, in bytes.
const maxText = 16 << 20

var errTooLong = fmt.Errorf("the text is longer than %d MiB", maxText>>20)

// Template is a section with its source as it was read.
type Template struct {
	config.Template
	parsed *template.Template
}

// Load reads the sources of all templates of a configuration. Its error is a *config.Error that names the line of each mistake.
func Load(cfg *config.Config) (all []Template, err error) {
	var problems []config.Problem
	for _, section := range cfg.Templates {
		t := Template{Template: section}
		if err := t.parse(); err != nil {
			problems = append(problems, config.Problem{Pos: t.Pos, Section: "template:" + t.Name, Key: "source", Text: err.Error()})
		}
		all = append(all, t)
	}
	if problems != nil {
		return nil, &config.Error{Problems: problems}
	}
	return all, nil
}

func (t *Template) parse() error {
	file, err := os.OpenFile(t.Source, os.O_RDONLY|syscall.O_NONBLOCK, 0) // a FIFO must not wait for a writer
	if err != nil {
		return err
	}
	defer file.Close()
	var text limited
	if _, err := io.Copy(&text, file); err != nil {
		return err
	}
	source := strings.TrimPrefix(text.buffer.String(), "\ufeff")
	if t.parsed, err = template.New(t.Source).Funcs(functions("", nil)).Parse(source); err != nil {
		return plain(err)
	}
	return nil
}

// Text returns what the target is to hold. Two calls must not overlap.
func (t *Template) Text(node string, services directory.Services) ([]byte, error) {
	var text limited
	if err := t.parsed.Funcs(functions(node, services)).Execute(&text, nil); err != nil {
		return nil, plain(err)
	}
	return text.buffer.Bytes(), nil
}

func functions(node string, services directory.Services) template.FuncMap {
	return template.FuncMap{
		"service": func(name string) []directory.Endpoint { return services[name] },
		"node":    func() string { return node },
	}
}

// plain makes an error of package template begin with the file and the line.
func plain(err error) error { return errors.New(strings.TrimPrefix(err.Error(), "template: ")) }

// limited is a buffer that takes at most maxText bytes.
type limited struct{ buffer bytes.Buffer }

func (l *limited) Write(p []byte) (int, error) {
	if l.buffer.Len()+len(p) > maxText {
		return 0, errTooLong
	}
	return l.buffer.Write(p)
}
