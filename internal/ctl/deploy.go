package ctl

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"

	"github.com/supvisors/supvisors/internal/ctl/client"
	"github.com/supvisors/supvisors/rpc"
)

func validateDeploy(in *invocation) *usageError {
	// A rollback is always followed, so --follow is harmless with --back.
	if in.isSet("follow") && !in.isSet("back") {
		return in.rejectWithFollow()
	}
	return in.validateRolloutFlags()
}

func deploy(ctx context.Context, c *control, in *invocation) error {
	name, words := in.names[0], in.names[1:]
	subject := rpc.Member{Name: "release", Value: name}
	options, err := rolloutOptions(in, words)
	if err == nil && !in.isSet("back") && in.isSet("follow") == (len(words) > 0) {
		err = errors.New("takes an archive or a folder, or --back, or --follow")
	}
	if err != nil {
		c.failOnStderr(exitInvalidArgs, "deploy: %s", err)
		return nil
	}
	var r record
	switch {
	case in.isSet("back"):
		r, err = c.callRecord(ctx, "ops.deploy", name, options)
	case in.isSet("follow"):
		r, err = c.latestRollout(ctx, name)
	default:
		r, err = c.sendRelease(ctx, name, words[0], options)
	}
	if local, ok := errors.AsType[*packError](err); ok {
		c.failOnStderr(exitGeneric, "deploy: %s", local)
		return nil
	}
	if err != nil {
		return c.reportOpsFault(in, err)
	}
	if !in.isSet("back") || !r.boolean("withdrawn") {
		return c.showRollout(ctx, in, subject, r, "done")
	}
	if err := c.showRollout(ctx, in, subject, r, "back"); err != nil || c.exitStatus != exitSuccess || len(words) == 0 {
		return err
	}
	// The call above only withdrew an unfinished roll-out. The rollback to the given release number is still to
	// do.
	return deploy(ctx, c, in)
}

func (c *control) latestRollout(ctx context.Context, name string) (record, error) {
	list, err := c.callRecord(ctx, "ops.releases", rpc.Map{{Name: "names", Value: []any{name}}})
	if rollouts := list.structs("rollouts"); len(rollouts) > 0 {
		return rollouts[0], nil
	}
	return nil, err
}

// sendRelease uploads an archive or a folder as a new release, and returns the roll-out that the upload has
// started.
func (c *control) sendRelease(ctx context.Context, name, path string, options rpc.Map) (record, error) {
	content, file, err := c.openRelease(path)
	if err != nil {
		return nil, err
	}
	defer content.Close()
	query := url.Values{"file": {file}, "follow": {"false"}}
	for _, o := range options {
		query.Set(o.Name, fmt.Sprint(o.Value))
	}
	upload := client.NewProgressReader(content, file, c.errOut)
	response, err := c.endpoint().Fetch(ctx, http.MethodPut, "/ops/releases/"+url.PathEscape(name)+"?"+query.Encode(),
		upload)
	upload.Finish()
	if status, ok := errors.AsType[*rpc.StatusError](err); ok &&
		(status.Code == http.StatusNotFound || status.Code == http.StatusNotImplemented) {
		err = rpc.NewFault(rpc.UnknownMethod)
	}
	if err != nil {
		return nil, err
	}
	defer response.Close()
	data, err := io.ReadAll(response)
	if err != nil {
		return nil, err
	}
	value, err := rpc.ParseJSON(data)
	r, _ := value.(rpc.Map)
	return record(r), err
}

// showReleases prints a line for each release that a node keeps.
func showReleases(ctx context.Context, c *control, in *invocation) error {
	list, err := c.callRecord(ctx, "ops.releases", rpc.Map{{Name: "names", Value: toAnySlice(in.names)}})
	if err != nil {
		return c.reportOpsFault(in, err)
	}
	differences := list.structs("differences")
	if len(differences) > 0 {
		c.exitStatus = exitGeneric
	}
	if c.printsJSON {
		return c.printJSON(list)
	}
	var rows [][]string
	for _, r := range list.structs("releases") {
		row := append([]string{r.text("name"), r.text("number"), r.text("file")}, originCells(r)...)
		if nodes := r.strings("nodes"); len(nodes) > 0 {
			row = append(row, "in use on "+strings.Join(nodes, ", "))
		}
		rows = append(rows, row)
	}
	c.printColumns(rows)
	if len(rows) == 0 {
		c.printf("no release was deployed yet")
	}
	for _, d := range differences {
		c.printf("%s: %s differs: %s", d.text("name"), d.text("node"), strings.ReplaceAll(d.text("text"), "\n", "; "))
	}
	for _, r := range list.structs("rollouts") {
		c.printRolloutState(r)
	}
	return nil
}
