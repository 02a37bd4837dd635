package render

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"text/template"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/discovery"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/safepath"
	"github.com/supvisors/supvisors/internal/lib/textfile"
)

// MaxText is the maximum size of a template's source and of its output, in bytes.
const MaxText = 16 << 20

var errTooLong = fmt.Errorf("the text is longer than %d MiB", MaxText>>20)

// Template is a [template:x] section together with its parsed source file.
type Template struct {
	config.Template
	SourceSum string // SourceSum is the SHA-256 of the source file, in hexadecimal.
	parsed    *template.Template
	retryAt   time.Time // retryAt is when the template may run again after a timeout.
}

// Load reads and parses the source files of all templates in a configuration. Its error is a *config.Error that
// names the line of each problem.
func Load(cfg *config.Config) (all []Template, err error) {
	var problems []config.Problem
	for _, section := range cfg.Templates {
		t := Template{Template: section}
		isOwn := t.Pos.File == cfg.Path || slices.Contains(cfg.Included, t.Pos.File)
		if err := t.parse(isOwn); err != nil {
			problems = append(problems, config.Problem{
				Pos:     t.Pos,
				Section: t.Section(),
				Key:     "source",
				Text:    err.Error(),
			})
		}
		all = append(all, t)
	}
	if problems != nil {
		return nil, &config.Error{Problems: problems}
	}
	return all, nil
}

// parse reads the source. isOwn is false for the template of an app or a set, which may have any bytes because
// releases up to 0.7 have stored them unchecked.
func (t *Template) parse(isOwn bool) error {
	file, _, err := safepath.OpenRegular(t.Source)
	if err != nil {
		return err
	}
	defer file.Close()
	var text limitedBuffer
	if _, err := io.Copy(&text, file); err != nil {
		return err
	}
	t.SourceSum = fmt.Sprintf("%x", sha256.Sum256(text.buffer.Bytes()))
	source, err := textfile.Decode(t.Source, text.buffer.String())
	if err != nil && isOwn {
		return err
	}
	t.parsed, err = template.New(t.Source).Funcs(functions("", nil)).Parse(source)
	if err != nil {
		return trimErrorPrefix(err)
	}
	addCheckpoints(t.parsed)
	return nil
}

// Text renders the template and returns the content for its target file. It aborts when ctx ends or a limit is
// reached. After a timeout it returns the same error for a minute without running the template. It is not safe
// for concurrent use.
func (t *Template) Text(ctx context.Context, node string, services discovery.Services) ([]byte, error) {
	return t.execute(ctx, node, func(name string) []discovery.Endpoint { return services[name] })
}

// TextWithLookups is like Text. It also returns the names of the services that the template has looked up.
func (t *Template) TextWithLookups(ctx context.Context, node string,
	services discovery.Services) ([]byte, []string, error) {
	names := map[string]bool{}
	text, err := t.execute(ctx, node, func(name string) []discovery.Endpoint {
		if len(names) < maxLookups {
			names[name] = true
		}
		return services[name]
	})
	return text, slices.Collect(maps.Keys(names)), err
}

// maxLookups bounds the names that TextWithLookups keeps, because a template can make up any number of them.
const maxLookups = 1000

// Probe checks that the template renders without an error. It then renders the template again with a dummy
// endpoint for each service that has none, to find errors in loops that are currently empty. It must not run
// concurrently with Text.
func (t *Template) Probe(ctx context.Context, node string, services discovery.Services) error {
	if _, err := t.Text(ctx, node, services); err != nil {
		return err
	}
	_, err := t.execute(ctx, node, func(name string) []discovery.Endpoint {
		if len(services[name]) > 0 {
			return services[name]
		}
		return []discovery.Endpoint{{Service: name, Address: "127.0.0.1", Port: 8080, Name: name, Node: node}}
	})
	return err
}

// A lookup returns the endpoints of a service.
type lookup func(service string) []discovery.Endpoint

func (t *Template) execute(ctx context.Context, node string, endpoints lookup) ([]byte, error) {
	if time.Now().Before(t.retryAt) {
		return nil, errTimeout
	}
	ctx, cancel := context.WithTimeoutCause(ctx, Timeout, errTimeout)
	defer cancel()
	var text limitedBuffer
	limits := &limiter{ctx: ctx}
	err := t.parsed.Funcs(functions(node, endpoints)).Funcs(limits.functions()).Execute(&text, nil)
	if limits.err == errTimeout {
		t.retryAt = time.Now().Add(retryDelay)
	}
	switch {
	case limits.err != nil:
		return nil, limits.err
	case err != nil:
		return nil, trimErrorPrefix(err)
	}
	return text.buffer.Bytes(), nil
}

func functions(node string, endpoints lookup) template.FuncMap {
	return template.FuncMap{
		"service": endpoints,
		"node":    func() string { return node },
	}
}

// trimErrorPrefix removes the prefix that package text/template adds to an error, so that the message begins
// with the file and line.
func trimErrorPrefix(err error) error {
	return errors.New(strings.TrimPrefix(err.Error(), "template: "))
}

// limitedBuffer is a buffer that accepts at most MaxText bytes.
type limitedBuffer struct{ buffer bytes.Buffer }

func (l *limitedBuffer) Write(p []byte) (int, error) {
	if l.buffer.Len()+len(p) > MaxText {
		return 0, errTooLong
	}
	return l.buffer.Write(p)
}
