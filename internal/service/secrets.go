package service

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/safepath"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/rpc"
)

const (
	// secretsWait is how long the files of secret_env may take.
	secretsWait = 2 * time.Second
	// shortestLine is the length from which one line of a longer secret is hidden, so that "}" is not.
	shortestLine = 8
)

// withoutSecrets returns an answer or a fault with *** for the values of secret_env. If they cannot be read in time, there is no answer.
func (o *operations) withoutSecrets(ctx context.Context, call func() (any, error)) (any, error) {
	secrets, err := o.secrets(ctx)
	if err != nil {
		return nil, err
	}
	value, err := call()
	if len(secrets) == 0 {
		return value, err
	}
	var pairs []string
	for _, s := range secrets {
		pairs = append(pairs, s, "***")
	}
	hider := strings.NewReplacer(pairs...)
	if err != nil {
		fault := rpc.AsFault(err)
		return nil, &rpc.Fault{Code: fault.Code, Text: hider.Replace(fault.Text)}
	}
	data, err := rpc.AppendJSON(nil, value)
	if err == nil {
		value, err = rpc.ParseJSON(data)
	}
	return hide(value, hider), err
}

func hide(value any, hider *strings.Replacer) any {
	switch v := value.(type) {
	case string:
		return hider.Replace(v)
	case []any:
		for i := range v {
			v[i] = hide(v[i], hider)
		}
	case rpc.Map:
		for i := range v {
			v[i].Value = hide(v[i].Value, hider)
		}
	}
	return value
}

// secrets returns the texts to hide, the longest first. One reading runs at a time, so a disk that hangs costs one goroutine.
func (o *operations) secrets(ctx context.Context) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, secretsWait)
	defer cancel()
	found := make(chan []string, 1)
	select {
	case o.readsSecrets <- struct{}{}:
		go func() {
			found <- readSecrets(o.sup.Processes())
			<-o.readsSecrets
		}()
	case <-ctx.Done():
	}
	select {
	case secrets := <-found:
		return secrets, nil
	case <-ctx.Done():
		return nil, rpc.NewFault(rpc.Failed, "a file of secret_env does not answer, so its value cannot be hidden")
	}
}

// readSecrets has the values of the files as they are now, and those with which the processes run. It leaves a FIFO to the next start.
func readSecrets(processes []supervisor.Process) (secrets []string) {
	add := func(value string) {
		if value = strings.TrimSpace(value); value != "" {
			secrets = append(secrets, value)
		}
		for line := range strings.Lines(value) {
			if line = strings.TrimSpace(line); len(line) >= shortestLine {
				secrets = append(secrets, line)
			}
		}
	}
	seen := map[string]bool{}
	for _, p := range processes {
		var environment string
		if p.Info.PID != 0 && len(p.Spec.Secrets) > 0 {
			environment = readRegular(fmt.Sprintf("/proc/%d/environ", p.Info.PID))
		}
		for _, s := range p.Spec.Secrets {
			if !seen[s.Path] {
				seen[s.Path] = true
				add(readRegular(s.Path))
			}
			for variable := range strings.SplitSeq(environment, "\x00") {
				if value, ok := strings.CutPrefix(variable, s.Name+"="); ok {
					add(value)
				}
			}
		}
	}
	slices.SortFunc(secrets, func(a, b string) int { return cmp.Or(len(b)-len(a), strings.Compare(a, b)) })
	return slices.Compact(secrets)
}

// readRegular returns as much of a regular file as a child can get, and "" for anything else.
func readRegular(path string) string {
	// To open a FIFO would wake its writer, whose text is meant for the next start of the program.
	if info, err := safepath.Stat(path); err != nil || !info.Mode().IsRegular() {
		return ""
	}
	f, _, err := safepath.OpenRegular(path)
	if err != nil {
		return ""
	}
	defer f.Close()
	text, _ := io.ReadAll(io.LimitReader(f, 2<<20)) // what was read is hidden
	return string(text)
}
