package deploy

import (
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/lib/pattern"
)

// This file refuses a version that an older daemon would accept, and then run wrongly.

// These are the features that older daemons lack. Nodes exchange the names, each of which is the option or the
// placeholder concerned.
const (
	shellFeature        = "shell"
	checkHeadersFeature = "check_headers"
	domainFeature       = "domain"
	// addedSharedFeature is the move of an app's data when its path becomes shared.
	addedSharedFeature = "shared"
	sharedPathFeature  = "%(shared)s"
	// writtenFilesFeature is the protection of the files that an app writes outside its shared paths.
	writtenFilesFeature = "disposable"
	stickyFeature       = "sticky"
	staticFeature       = "static"
	redirectFeature     = "redirect_from"
)

// ownFeatures lists the features that have a name. The list is closed.
var ownFeatures = []string{
	shellFeature, checkHeadersFeature, addedSharedFeature, domainFeature, sharedPathFeature, writtenFilesFeature,
	stickyFeature, staticFeature, redirectFeature,
}

// A featureUse is a line of a configuration that needs a feature.
type featureUse struct {
	feature string
	// protocol is the number that has added the feature, or 0 for one of ownFeatures.
	protocol int
	pos      ini.Position
}

// A configReader is a subjectKind whose versions have configuration files.
type configReader interface {
	fetchConfig(ctx context.Context, subject rollout.Subject, v rollout.Version, source string) (files, error)
}

func (a *apps) fetchConfig(ctx context.Context, s rollout.Subject, v rollout.Version, source string) (files, error) {
	if v.App.ManifestSum == "" { // The zero version removes the app.
		return nil, nil
	}
	manifest, err := a.fetchManifest(ctx, s.Name(), v.App.ManifestSum, source)
	return files{config.AppFile: manifest[config.AppFile]}, err
}

func (s *sets) fetchConfig(ctx context.Context, set rollout.Subject, v rollout.Version, source string) (files, error) {
	all, err := s.fetchFiles(ctx, set, v.Sum, source)
	maps.DeleteFunc(all, func(name string, _ []byte) bool {
		return path.Ext(name) != config.ConfEnding && path.Ext(name) != config.IniEnding
	})
	return all, err
}

// findMissingFeatures returns, by node, an error for each use of a feature that the node lacks.
func (d *driver) findMissingFeatures(ctx context.Context, c clusterStatus, q preflightRequest) map[string][]string {
	reader, hasConfig := d.kinds[q.Subject.Kind()].(configReader)
	isApp := q.Subject.Kind() == rollout.App
	missing := map[string][]string{}
	for node, s := range c.nodes {
		lacks := func(feature string) bool { return !slices.Contains(s.Features, feature) }
		isCurrent := s.Protocol >= cluster.CurrentProtocol && !slices.ContainsFunc(ownFeatures, lacks)
		if !hasConfig || s.NoSets != "" || isApp && !s.KnowsApps || isCurrent {
			continue
		}
		next, err := reader.fetchConfig(ctx, q.Subject, q.Version, q.Source)
		if err != nil {
			missing[node] = []string{err.Error()}
			continue
		}
		doc := parseForNode(next, d.namesOf(node))
		uses := findFeatureUses(doc)
		if isApp {
			uses = slices.Concat(uses, findSharedPathUses(doc), findWrittenFilesUse(doc, q.Subject.Name()))
		}
		// A node of the app reads the whole file, even if the program with the option runs elsewhere.
		if isApp && doc.Has("app:"+q.Subject.Name()) {
			uses = slices.Concat(uses, findSiteOptionUse(next[config.AppFile]), findWildcardUse(next[config.AppFile]))
		}
		if isApp && d.holdsReplica(node, q.Subject.Name()) {
			// Without the files in use, all paths count as added.
			used, _ := reader.fetchConfig(ctx, q.Subject, s.Inventories[q.Subject].InUse(), node)
			uses = append(uses, findAddedSharedUse(parseForNode(used, d.namesOf(node)), doc, q.Subject.Name())...)
		}
		for _, use := range uses {
			if use.protocol > s.Protocol || use.protocol == 0 && lacks(use.feature) {
				missing[node] = append(missing[node], use.describeLack(node))
			}
		}
	}
	return missing
}

// rejectsFile is part of the error for an option that makes an older release reject the whole app file. The daemon
// appends a marker section to a file with such an option, and older releases cannot load that section.
const rejectsFile = "is too old for this option"

// mergeLacks combines the errors that a node has reported (own) with the errors from findMissingFeatures (lacks). If
// the node has rejected the file because of the marker section, its own errors would mislead, and are left out.
func mergeLacks(own, lacks []string) []string {
	if slices.ContainsFunc(lacks, func(text string) bool { return strings.Contains(text, rejectsFile) }) {
		return lacks
	}
	return slices.Concat(own, lacks)
}

func (u featureUse) describeLack(node string) string {
	consequence := "would ignore this option"
	switch u.feature {
	case sharedPathFeature:
		consequence = "does not know this placeholder"
	case staticFeature, redirectFeature:
		consequence = rejectsFile
	case domainFeature:
		consequence = rejectsFile + " with a wildcard"
	case addedSharedFeature:
		consequence = "would lose what the app has written to an added path"
	}
	return fmt.Sprintf("%s:%d: %s: the release of supvisors on %s %s: upgrade %[4]s",
		path.Base(u.pos.File), u.pos.Line, u.feature, node, consequence)
}

// warnAboutOlderNodes names the nodes of an app whose release guards neither written files nor the front page.
func (t *draftOrder) warnAboutOlderNodes(c clusterStatus) {
	for _, node := range t.Nodes {
		if slices.Contains(c.nodes[node].Features, writtenFilesFeature) {
			continue
		}
		warn := func(flaw string) { t.warnings.add(node, "this older release of supvisors "+flaw+": upgrade the node") }
		preflight := t.preflights[node]
		hasCode := preflight.Keep != nil
		if hasCode {
			warn("still prunes the files that the app has written outside its shared paths")
		}
		if hasCode && len(preflight.DomainNames) > 0 {
			warn("does not check the front page")
		}
		if len(preflight.Replicas.Removed) > 0 {
			warn("does not check whether the programs that move off the node have a database there")
		}
	}
}

// warnAboutRepeatedTasks names the manual tasks that an older release will run again, because it keeps them started.
func (t *draftOrder) warnAboutRepeatedTasks(c clusterStatus, programs []*cluster.ProgramView) {
	for _, p := range programs {
		for _, r := range p.Replicas {
			node, isUp := c.nodes[r.Nick]
			if isUp && node.Protocol < cluster.TaskRunsProtocol && (r.HasSucceeded || r.IsRunningTask) {
				t.warnings.add(r.Nick, fmt.Sprintf("this older release of supvisors runs the task %s again, which can fail "+
					"the roll-out: upgrade the node, or run supervisorctl stop %[1]s after each run", r.Name))
			}
		}
	}
}

// namesOf returns the names of a node that a nodes option can match.
func (d *driver) namesOf(node string) []string {
	if found := d.deps.Scheduler.View().InstancesWithNick(node); len(found) > 0 {
		return append([]string{node}, found[0].Stereotypes...)
	}
	return []string{node}
}

// holdsReplica reports whether a node has a replica of an app, whether or not it runs.
func (d *driver) holdsReplica(node, app string) bool {
	return slices.ContainsFunc(d.deps.Scheduler.View().ProgramsOf(app), func(p *cluster.ProgramView) bool {
		return slices.Contains(p.Holders(), node)
	})
}

// parseForNode returns the sections that a node with the given names would read. A nodes option with a placeholder
// admits every node, because only the node itself can expand it.
func parseForNode(f files, names []string) *ini.Document {
	draft := ini.Draft{}
	for name, text := range f {
		draft["/"+name] = text
	}
	isAppElsewhere := false
	admits := func(section string, nodes ini.Value) bool {
		selectors := pattern.List(strings.Fields(strings.ReplaceAll(nodes.Text, ",", " ")))
		isHere := strings.Contains(nodes.Text, "%") || selectors.Has(names...)
		isAppElsewhere = isAppElsewhere || !isHere && config.SectionKind(section) == "app"
		return isHere
	}
	// The node's own preflight check reports syntax errors.
	doc, _ := ini.Loader{Draft: draft, Admits: admits}.LoadFiles(slices.Sorted(maps.Keys(draft)))
	if isAppElsewhere {
		return ini.FromMap(nil, ini.Position{})
	}
	return doc
}

// findFeatureUses returns the options in force that older daemons do not know.
func findFeatureUses(doc *ini.Document) (uses []featureUse) {
	for _, section := range doc.Sections() {
		for _, option := range []string{shellFeature, checkHeadersFeature} {
			value, isSet := doc.Lookup(section, option)
			if !isSet && config.SectionKind(section) == "program" {
				value, _ = doc.Lookup(config.ProgramDefault, option)
			}
			isOn, err := ini.Bool(value.Text)
			isOff := value.Text == "" || err == nil && !isOn
			use := featureUse{feature: option, pos: value.Pos}
			if !isOff && section != config.ProgramDefault && !slices.Contains(uses, use) {
				uses = append(uses, use)
			}
		}
	}
	return uses
}

// findSiteOptionUse returns the first option static or redirect_from that takes effect in the stored file of an app.
func findSiteOptionUse(text []byte) []featureUse {
	use, isMarked := config.FindSiteOption(text)
	if !isMarked || !slices.Contains(ownFeatures, use.Option) {
		return nil
	}
	return []featureUse{{feature: use.Option, pos: use.Pos}}
}

// findWildcardUse returns the first domain option with a wildcard in the stored file of an app. If a placeholder hides
// the wildcard, the older node refuses the entry itself.
func findWildcardUse(text []byte) []featureUse {
	pos, hasWildcard := config.FindWildcard(text)
	if !hasWildcard {
		return nil
	}
	return []featureUse{{feature: domainFeature, protocol: cluster.WildcardProtocol, pos: pos}}
}

// checkSiteOptionsTakeEffect refuses a new version that uses static or redirect_from but was uploaded through an older
// node. That node has not marked the app file, so the options would have no effect.
func checkSiteOptionsTakeEffect(q preflightRequest, manifest files) error {
	use, isMarked := config.FindSiteOption(manifest[config.AppFile])
	if use.Option == "" || isMarked || q.ReusesVersion {
		return nil
	}
	return fmt.Errorf("%s: %s: the release of supvisors on the node that has received this version is too old for "+
		"this option: upgrade that node, and deploy again", use.Pos, use.Option)
}

// findWrittenFilesUse returns the app's option written_files, if it asks for refusals.
func findWrittenFilesUse(doc *ini.Document, app string) []featureUse {
	value, _ := doc.Lookup("app:"+app, config.WrittenFilesKey)
	if !strings.EqualFold(value.Text, string(config.RefuseWritten)) {
		return nil
	}
	return []featureUse{{feature: config.WrittenFilesKey, protocol: cluster.SurveyProtocol, pos: value.Pos}}
}

// findSharedPathUses returns the options of an app that have the placeholder %(shared)s.
func findSharedPathUses(doc *ini.Document) (uses []featureUse) {
	for _, section := range doc.Sections() {
		for _, key := range doc.Keys(section) {
			value, _ := doc.Lookup(section, key)
			if strings.Contains(strings.ReplaceAll(value.Text, "%%", ""), "%("+config.SharedPlaceholder+")") {
				uses = append(uses, featureUse{feature: sharedPathFeature, pos: value.Pos})
			}
		}
	}
	return uses
}

// findAddedSharedUse returns the app's shared option from the document next, if the option lists a path that is not
// shared in the document used.
func findAddedSharedUse(used, next *ini.Document, app string) []featureUse {
	before, _ := used.Lookup("app:"+app, "shared")
	after, _ := next.Lookup("app:"+app, "shared")
	split := func(v ini.Value) []string { return ini.List(strings.ReplaceAll(v.Text, "\n", ",")) }
	for _, item := range split(after) {
		covers := func(old string) bool { return strings.HasPrefix(path.Clean(item)+"/", path.Clean(old)+"/") }
		if item != "" && !slices.ContainsFunc(split(before), covers) {
			return []featureUse{{feature: addedSharedFeature, pos: after.Pos}}
		}
	}
	return nil
}
