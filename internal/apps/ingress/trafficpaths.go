package ingress

import (
	"net/url"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/apps/ingress/route"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/process"
)

const (
	// shownPaths limits the failing paths that users see for a program.
	shownPaths = 5
	// minSecretPrefix is the length from which the beginning of a secret is masked at the end of a truncated path.
	minSecretPrefix = 4
)

// sumFailingPaths returns the most frequent failures of a program, from the nodes on which a caller may read its logs.
func sumFailingPaths(nodes []*nodeTraffic, program process.Namespec, client caller.Caller) (shown []ops.FailingPath) {
	if !client.MayAccessAll(program.Group) && !client.MayAccess(program.String()) {
		return nil
	}
	var paths []route.FailedPath
	for _, n := range nodes {
		origin := doctor.Origin{Node: n.nick, RequiresLogin: n.report.RequiresLogin}
		for _, s := range n.report.Summaries {
			if s.Counts.App == program.Group && s.Counts.Program == program.Process && origin.Admits(client) {
				paths = append(paths, s.Paths...)
			}
		}
	}
	for _, p := range route.MostFrequent(paths, shownPaths) {
		shown = append(shown, ops.FailingPath{
			Method:  p.Method,
			Path:    p.Path,
			Status:  p.Status,
			Count:   clampCount(p.Count),
			Summary: p.String(),
		})
	}
	return shown
}

// describePaths returns a line for each of the most frequent failures, for alerts and the messages of roll-outs. These
// reach chats and logs, so a line has only the first segment of a path: the rest may be the token of a password reset.
// The function changes paths.
func describePaths(paths []route.FailedPath, secrets []secret.String) (lines []string) {
	maskSecrets(paths, secrets)
	for i, p := range paths {
		if _, rest, _ := strings.Cut(strings.TrimPrefix(p.Path, "/"), "/"); rest != "" {
			paths[i].Path = strings.TrimSuffix(p.Path, rest) + route.Ellipsis
		}
	}
	for _, path := range route.MostFrequent(paths, shownPaths) {
		lines = append(lines, path.String())
	}
	return lines
}

// maskSecrets masks the secrets of an app in its paths. The URL of a webhook often contains one.
func maskSecrets(paths []route.FailedPath, secrets []secret.String) {
	if len(paths) == 0 {
		return
	}
	var forms []secret.String
	for _, s := range secrets {
		value := strings.TrimSpace(s.Reveal())
		for _, form := range []string{value, url.PathEscape(value), url.QueryEscape(value)} {
			forms = append(forms, secret.String(route.CleanPath(form)))
		}
	}
	hider := secret.NewHider(forms)
	for i := range paths {
		paths[i].Path = maskTruncatedSecret(hider.Hide(paths[i].Path), forms)
	}
}

func maskTruncatedSecret(path string, secrets []secret.String) string {
	kept, isTruncated := strings.CutSuffix(path, route.Ellipsis)
	for i := 0; isTruncated && i <= len(kept)-minSecretPrefix; i++ {
		if slices.ContainsFunc(secrets, func(s secret.String) bool { return strings.HasPrefix(s.Reveal(), kept[i:]) }) {
			return kept[:i] + secret.Mask
		}
	}
	return path
}
