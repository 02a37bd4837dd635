package deploy

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"path"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/ops/progress"
	"github.com/supvisors/supvisors/internal/apps/methods"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/git"
	"github.com/supvisors/supvisors/rpc"
)

// uploadPath is the URL prefix for deploys. A PUT to uploadPath + NAME deploys the request body as the release
// NAME.
const uploadPath = "/ops/releases/"

// appUploadPath is like uploadPath for apps.
const appUploadPath = "/ops/apps/"

// unnamedFile is the file name of an upload for which the client gave no name.
const unnamedFile = "archive"

// serveUpload deploys the request body, and streams the progress lines followed by the result in JSON. With
// follow=false, it responds only with the started roll-out, like ops.deploy. After a failure it aborts the
// connection, so that curl fails too.
func (p *Part) serveUpload(w http.ResponseWriter, r *http.Request) {
	name, isApp := strings.CutPrefix(r.URL.Path, appUploadPath)
	store := &p.apps.versionStore
	if !isApp {
		store = &p.releases.versionStore
		name = strings.TrimPrefix(r.URL.Path, uploadPath)
	}
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	// This header keeps a reverse proxy from buffering the progress lines.
	w.Header().Set("X-Accel-Buffering", "no")
	if name, isSignature := strings.CutSuffix(name, ops.SignatureSuffix); isSignature && r.Method == http.MethodGet {
		serve := func(w http.ResponseWriter, r *http.Request) { p.serveSignature(w, r, store, name) }
		api.AcceptOnly(serve, ops.PackedParameter).ServeHTTP(w, r)
		return
	}
	if r.Method != http.MethodPut {
		w.Header().Set("Allow", http.MethodPut)
		http.Error(w, "PUT an archive here to deploy it; ops.releases lists the releases", http.StatusMethodNotAllowed)
		return
	}
	q, err := parseUploadQuery(r.URL.RawQuery)
	if err == nil {
		q.commit, err = parseCommitHeader(r.Header)
		q.ignoredSum, _ = parseSum(r.Header.Get(ops.IgnoredHeader)) // Without it, the next client prints its list.
	}
	// For a read-only user, the permission error takes precedence over errors in the query.
	if fault := rpc.Permit(r.Context(), rpc.Act); fault != nil {
		err = fault
	}
	var started ops.StartedDeploy
	var plan ops.AppPlan
	switch body := (&uploadBody{w: w, r: r}); {
	case err != nil:
	case isApp && q.isPlan:
		plan, err = p.planApp(r.Context(), name, q, body)
	case isApp:
		started, err = p.deployApp(r.Context(), name, q, body)
	case q.isPlan:
		err = rpc.NewFault(rpc.IncorrectParameters, "only the deploy of an app has a plan: "+
			"remove the parameter plan to deploy a release")
	case q.repackedFrom != "":
		err = rpc.NewFault(rpc.IncorrectParameters, ops.RepackedParameter+" is only for apps")
	default:
		started.Rollout, err = p.deploy(r.Context(), name, q, body)
	}
	if err != nil {
		fault := rpc.AsFault(err)
		p.deps.Actions.RecordAction(r.Context(), "deploy "+q.file+" to "+name, fault.Text, fault.Code == rpc.Forbidden)
		writeUploadFault(w, faultForUploader(err))
		// HTTP libraries discard an incomplete body, and with it the name of the wrong parameter.
		if fault.Code == rpc.IncorrectParameters && !strings.HasPrefix(r.UserAgent(), "curl/") {
			return
		}
		api.AbortResponse(w)
	}
	if q.isPlan {
		w.Header().Set("Content-Type", "application/json")
		writeJSON(w, plan)
		return
	}
	if !q.follow {
		w.Header().Set("Content-Type", "application/json")
		writeJSON(w, started)
		return
	}
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	if text := p.streamLines(r.Context(), w, started); text != "" {
		writeJSON(w, rpc.Map{{Name: "ok", Value: false}, {Name: "text", Value: text}})
		panic(http.ErrAbortHandler)
	}
	writeJSON(w, rpc.Map{{Name: "ok", Value: true}})
}

func writeUploadFault(w http.ResponseWriter, fault *rpc.Fault) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(cmp.Or(map[int]int{
		rpc.Forbidden:           403,
		rpc.BadName:             404,
		rpc.StillRunning:        409,
		rpc.IncorrectParameters: 400,
	}[fault.Code], 422))
	writeJSON(w, rpc.Map{
		{Name: "ok", Value: false},
		{Name: "text", Value: fault.Text},
		{Name: "message", Value: fault.Text},
		{Name: "code", Value: fault.Code},
	})
}

// writeJSON writes a value and a line end. It also escapes the control characters that JSON allows in a string, because
// the value may hold the output of a command, and curl prints it to a terminal.
func writeJSON(w http.ResponseWriter, value any) {
	data, _ := rpc.AppendJSON(nil, value) // All values that callers pass can be encoded.
	var line []byte
	for _, r := range string(data) {
		if unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r) {
			line = fmt.Appendf(line, `\u%04x`, r)
		} else {
			line = utf8.AppendRune(line, r)
		}
	}
	_ = rpc.Write(w, append(line, '\n')) // An error means that the client has disconnected.
}

// streamLines writes the lines of a roll-out and the output of its commands as they come. It returns why the roll-out
// has not succeeded, "" if it has.
func (p *Part) streamLines(ctx context.Context, w http.ResponseWriter, started ops.StartedDeploy) string {
	written := map[string]bool{}
	latest := ops.RolloutOutput{Rollout: started.Rollout}
	for {
		r := latest.Rollout
		var text strings.Builder
		for _, line := range latest.Output {
			text.WriteString(progress.EscapeControls(line.Node+" | "+line.Text) + "\n")
		}
		for _, line := range r.Lines {
			if !written[line] {
				written[line] = true
				line = started.Disclosures.Apply(line)
				text.WriteString(strings.ReplaceAll(progress.EscapeControls(line), "\n", "\n    ") + "\n")
			}
		}
		if text.Len() == 0 {
			text.WriteString("still running\n") // Proxies close a connection that stays idle.
		}
		_ = rpc.Write(w, []byte(text.String())) // If the client has gone, ctx ends.
		if r.State == rollout.Done.State() {
			return ""
		}
		if r.State != rollout.Changing.State() {
			return cmp.Or(r.Text, r.State)
		}
		subject := rollout.NewSubject(rollout.Release, started.Name) // The kind also stands for an app.
		var err error
		latest, err = p.FollowOutput(ctx, subject, started.Serial, len(r.Lines), latest.Cursor)
		if err != nil {
			return "this node is shutting down or being upgraded; supervisorctl deploy --follow shows the rest"
		}
	}
}

type uploadQuery struct {
	methods.RolloutOptions
	file   string
	follow bool
	isPlan bool
	// base is the value of ops.BaseHeader if the body is a delta, and otherwise "".
	base string
	// repackedFrom is the SHA-256 that the client reports for the user's archive, or "". The node cannot verify it.
	repackedFrom string
	// commit comes from a header of the request. The node cannot verify it either.
	commit git.Commit
	// ignoredSum is the value of ops.IgnoredHeader, or "".
	ignoredSum string
}

func parseUploadQuery(rawQuery string) (q uploadQuery, err error) {
	q = uploadQuery{file: unnamedFile, follow: true}
	values, err := api.ParseQuery(rawQuery)
	if err != nil {
		return q, err
	}
	if len(slices.Compact(slices.Concat(values["without_missing"], values["without-missing"]))) > 1 {
		return q, rpc.NewFault(rpc.IncorrectParameters, "without_missing is given twice with different values")
	}
	first := ""
	parallel := 1
	soak := methods.DefaultSoak
	withoutMissing := false
	force := false
	for key := range values {
		switch text := values.Get(key); strings.ReplaceAll(key, "-", "_") {
		case "file":
			q.file = strings.ToValidUTF8(path.Base(text), "?")
			if len(q.file) > 255 || strings.ContainsFunc(text, func(r rune) bool { return r < ' ' }) {
				q.file, err = unnamedFile, errors.New("it is not a valid file name")
			}
		case "first":
			first = text
		case "parallel":
			parallel, err = strconv.Atoi(text)
		case "soak":
			soak, err = strconv.Atoi(text)
		case "without_missing":
			withoutMissing, err = strconv.ParseBool(cmp.Or(text, "true"))
		case "force":
			force, err = strconv.ParseBool(cmp.Or(text, "true"))
		case "plan":
			q.isPlan, err = strconv.ParseBool(cmp.Or(text, "true"))
		case ops.BaseParameter:
			q.base, err = parseSum(text)
		case ops.RepackedParameter:
			q.repackedFrom, err = parseSum(text)
		case "follow":
			q.follow, err = strconv.ParseBool(text)
		default:
			err = errors.New("the parameters are file, first, parallel, soak, without_missing, force, follow, plan, " +
				"base and repacked_from")
		}
		if err != nil {
			return q, rpc.NewFault(rpc.IncorrectParameters, fmt.Sprintf("%.40q: %v", key, err))
		}
	}
	q.RolloutOptions, err = methods.NewRolloutOptions(first, parallel, soak, withoutMissing)
	q.ForcesMigration = force
	q.IsSpareOptional = force
	q.HasSoak = values.Has("soak")
	q.HasParallel = values.Has("parallel")
	return q, err
}

func parseSum(text string) (string, error) {
	sum, err := hex.DecodeString(text)
	if err != nil || len(sum) != sha256.Size {
		return "", errors.New("it is not a SHA-256 in hexadecimal digits")
	}
	return hex.EncodeToString(sum), nil
}

// deploy receives an archive and starts its roll-out. It runs all possible checks before it reads the archive.
func (p *Part) deploy(ctx context.Context, name string, q uploadQuery, body *uploadBody) (none ops.Rollout, err error) {
	subject := rollout.NewSubject(rollout.Release, name)
	c := p.collectStatusFor(ctx, name)
	if c.isApp(name) {
		return none, rpc.NewFault(rpc.BadName, name+" is an app, not a release: run deploy FOLDER without the name, "+
			"or use PUT /ops/apps/"+name)
	}
	terms, err := c.releaseTerms(name)
	if err != nil {
		return none, err
	}
	if busy := rollout.CheckBusy(c.rollouts, subject); busy != nil {
		return none, asFault(busy)
	}
	if err := terms.authorize(ctx, name); err != nil {
		return none, err
	}
	if body.r.ContentLength > terms.MaxBytes {
		return none, failedFault("%v", tooLarge(q.file, terms.MaxBytes))
	}
	free, err := p.uploads.reserve(name, caller.From(ctx))
	if err != nil {
		return none, err
	}
	defer free() // Once the roll-out has begun, rollout.CheckBusy refuses further uploads.
	draft, err := p.draftRelease(ctx, c, preflightRequest{Subject: subject, Source: p.deps.NodeName},
		q.RolloutOptions)
	if err != nil {
		return none, err
	}
	u, err := p.releases.receive(ctx, name, q, body, terms.MaxBytes)
	if err != nil {
		return none, err
	}
	draft.warnAboutAbsentShared(ctx, u, terms.MaxBytes)
	order := draft.beginRequest(c)
	order.Order.To.File = q.file
	order.Order.To.Commit = u.chooseCommit(ctx, q.commit, nil)
	r, err := p.submitUpload(ctx, &p.releases.versionStore, order, u)
	return methods.RolloutOf(r), err
}

// submitUpload starts the roll-out of an upload, and offers it until all nodes have fetched it. It takes over the file.
func (d *driver) submitUpload(
	ctx context.Context, store *versionStore, order beginRequest, u *upload,
) (rollout.Rollout, error) {
	store.offered.Store(u, nil)
	endOffer := func() {
		store.offered.Delete(u)
		u.file.Close()
	}
	to := &order.Order.To
	to.Sum = u.sum
	to.Size = u.size
	to.FileSum = u.fileSum
	started, err := d.submitToMaster(ctx, order)
	if err != nil {
		endOffer()
		return rollout.Rollout{}, err
	}
	d.holdUntilPrepared(started, endOffer)
	return started, nil
}
