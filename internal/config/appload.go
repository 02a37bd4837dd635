package config

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/process"
)

// SavedApp is the file of an app as a load has read it.
type SavedApp struct {
	AppSource
	Text []byte `json:"text"`
	// ReadError says why the file could not be read. It is empty if Text is valid.
	ReadError string `json:"read_error,omitempty"`
	// Inheritance is the content of InheritanceFile, or nil.
	Inheritance *Inheritance `json:"inheritance,omitempty"`
}

func readAppFile(source AppSource) SavedApp {
	text, err := os.ReadFile(filepath.Join(source.Dir, AppFile))
	if err != nil {
		return SavedApp{AppSource: source, ReadError: err.Error()}
	}
	return SavedApp{AppSource: source, Text: text, Inheritance: readInheritance(source.InheritanceFile)}
}

// appLoader reads one app. Each app has a document of its own, so that its sections and defaults never mix with those
// of the node or of another app.
type appLoader struct {
	*loader
	source AppSource
	// followsDataRules is true if the file has dataMark, or is checked before a deploy.
	followsDataRules bool
	// result holds the app with its groups, templates and notifications.
	result Config
}

// newAppLoader parses the file of an app. path is the name of the file in messages. The file's placeholders cannot
// use the withheld variables.
func (l *loader) newAppLoader(file SavedApp, path string, withheld Variables) *appLoader {
	a := &appLoader{
		loader: &loader{path: path, host: l.host, readAt: l.readAt, skipsLogFolders: true},
		source: file.AppSource,
	}
	a.isOffline = l.isOffline
	a.followsDataRules = l.isOffline || hasDataMark(file.Text)
	a.withheld = withheld
	a.environ = withheld.removePlaceholders(l.env)
	a.reset()
	if file.ReadError != "" {
		a.fail(Problem{Pos: ini.Position{File: path}, Text: file.ReadError + ": deploy the app again"})
		return a
	}
	parse := ini.ParseStored
	if a.isOffline {
		parse = ini.Parse
	}
	header := a.parseAppFile(file.Text, parse)
	if a.isOffline {
		a.source.Name = header.Name
	} else if a.problems == nil && header.Name != file.Name {
		a.section(appKind + ":" + header.Name).fail("the app is deployed as " + file.Name + ": use the same name")
	}
	return a
}

// addApps adds the node's apps to c. An app with an error becomes a broken group, and affects nothing else.
func (l *loader) addApps(c *Config) {
	c.Credentials = l.findCredentialVariables()
	c.variables = l.findVariableUses(c)
	cache := cmp.Or(l.flags.AppCache, new(AppCache))
	for _, a := range cache.loadApps(l, c) {
		c.Limits = slices.Concat(c.Limits, a.limits)
		c.Apps = append(c.Apps, a.result.Apps...)
		l.warnings = append(l.warnings, a.warnings...)
		if a.problems != nil {
			c.Broken = append(c.Broken, a.asBroken(c))
			continue
		}
		c.Groups = append(c.Groups, a.result.Groups...)
		c.Templates = append(c.Templates, a.result.Templates...)
		c.Notify = append(c.Notify, a.result.Notify...)
	}
	slices.SortStableFunc(c.Groups, compareGroups)
}

// loadAppWithGrants is like loadApp, but grants the withheld variables without which the file fails. A draft gets only
// those that it may ask for. An installed version gets all, because an app that is in service must not stop.
func (l *loader) loadAppWithGrants(node *Config, file SavedApp, withheld Variables) *appLoader {
	a := l.loadApp(node, file, withheld, nil)
	if a.problems == nil {
		return a
	}
	granted := withheld.within(AppManifest{AppFile: file.Text}.Variables())
	if file.IsDraft {
		granted = granted.within(file.MayAskFor)
	}
	return l.loadApp(node, file, withheld, granted)
}

// loadApp reads the sections of an app that apply to this node. Of the withheld variables, its placeholders may use the
// granted ones.
func (l *loader) loadApp(node *Config, file SavedApp, withheld, granted Variables) *appLoader {
	a := l.newAppLoader(file, file.Name+"/"+AppFile, withheld)
	if a.problems != nil {
		return a
	}
	for _, name := range granted {
		if value, isSet := l.env["ENV_"+name]; isSet {
			a.env["ENV_"+name] = value
		}
	}
	a.read(node, func(section string, nodes ini.Value) bool {
		return a.parseNodesOption(section, nodes).Has(l.localNames...)
	})
	if a.result.Apps != nil {
		a.result.Apps[0].Granted = granted
	}
	return a
}

// asBroken describes an app with errors. If a group of the node has the app's name, that group stays usable.
func (a *appLoader) asBroken(c *Config) Broken {
	b := Broken{Name: a.source.Name, App: a.source.Name, Problems: a.problems}
	if _, isTaken := c.Group(b.Name); isTaken {
		b.Name = a.appSection()
	}
	for _, g := range a.result.Groups {
		if _, isTaken := c.Group(g.Name); !isTaken && g.Kind == EventListener {
			b.Programs = append(b.Programs, g.Name)
		}
	}
	return b
}

func (a *appLoader) appSection() string { return appKind + ":" + a.source.Name }

// read fills a.result with the sections that admits accepts. node is the configuration of the daemon.
func (a *appLoader) read(node *Config, admits ini.Filter) {
	var domains []domainLine
	if a.hasDomainMark || a.isOffline {
		domains = findDomainLines(a.doc)
	}
	var programs, otherSections []string
	hasPinnedProgram := false
	for _, section := range a.doc.Sections() {
		if SectionKind(section) == Programs.String() {
			programs = append(programs, sectionName(section))
			_, isLimited := a.doc.Lookup(section, ini.NodesKey)
			hasPinnedProgram = hasPinnedProgram || isLimited
		}
		if nodes, isLimited := a.doc.Lookup(section, ini.NodesKey); isLimited && !admits(section, nodes) {
			a.doc.Remove(section)
			otherSections = append(otherSections, section)
		}
	}
	if !a.doc.Has(a.appSection()) {
		return
	}
	app := a.readAppSection(node)
	app.Withheld = a.withheld
	app.OtherSections = otherSections
	app.IsSpread = hasPinnedProgram
	app.HasSiteOptions = a.hasSiteMark
	app.FollowsDataRules = a.followsDataRules
	if a.problems == nil {
		a.result.Apps = []App{app}
	}
	a.scope = &AppScope{
		App:            app.ForProcess(),
		Logs:           filepath.Join(app.Path, AppLogsFolder),
		EnvFiles:       app.EnvFiles,
		Shared:         app.Shared,
		SharedFolder:   filepath.Join(app.Path, AppSharedFolder),
		Shell:          app.Shell,
		HasDomains:     domains != nil,
		HasSiteOptions: a.hasSiteMark || a.isOffline,
		Programs:       programs,
		Sum:            hashTexts(app.Path, app.UID, a.rawOption("environment"), a.rawOption("env_files")),
	}
	// These sections are read before the app's variables become placeholders, because operators may change those.
	a.readAppTemplates()
	a.readAppNotifications(app)
	for _, v := range app.Environment {
		a.env["ENV_"+v.Name] = v.Value.Reveal()
	}
	a.env["ENV_"+process.ReleaseVariable] = strconv.Itoa(app.Version)
	a.readAppGroups(app, mergeEnv(node.EnvironmentForApps(), app.Environment))
	if a.result.Apps != nil {
		a.result.Apps[0].WebPrograms = a.readWebPrograms(domains)
		a.result.Apps[0].addProgramAccess(a.result.Groups)
		a.result.Apps[0].addProgramData(a.result.Groups)
	}
	resolveServerURL(a.result.Groups, node.ServerURL)
	a.warnAboutReplacedOptions()
	a.warnAboutUnknown()
}

// rawOption returns an unexpanded option of the [app:x] section.
func (a *appLoader) rawOption(key string) string {
	v, _ := a.doc.Lookup(a.appSection(), key)
	return v.Text
}

func (a *appLoader) readAppSection(node *Config) App {
	app := App{
		Release: Release{Name: a.source.Name, Path: a.source.DefaultPath, UID: -1, GID: -1},
		Version: a.source.Version,
	}
	s := a.section(a.appSection())
	s.ignoresEmpty = true
	// The path is read first, because %(here)s and %(shared)s depend on it.
	delete(s.vars, "here")
	s.readGiven([]option{newOption("path", "", "", &app.Path, parseAppPath)})
	app.Folder = filepath.Join(app.Path, AppVersionsFolder, strconv.Itoa(app.Version))
	if a.isOffline {
		app.Folder = a.source.Dir
	}
	a.here = app.Folder
	s.vars["here"] = app.Folder
	a.env[SharedPlaceholder] = filepath.Join(app.Path, AppSharedFolder)
	s.read(app.options(s))
	app.Environment, _ = s.readEnvironment(s.expandOnce) // An error is recorded as a problem.
	for i, file := range app.EnvFiles {
		app.EnvFiles[i].Path = a.resolveInApp(file.Path)
	}

	switch {
	case a.isOffline:
	case node.RunsAsRoot():
		s.readGiven([]option{newOption("user", "", "", &app.User, app.setUser)})
		if app.User == "" {
			a.useOwnAccount(s, &app)
		}
	case a.rawOption("user") != "":
		s.warnAt(s.optionPos("user"), "user",
			"it is ignored, because the daemon is not root: the app runs as the daemon's user")
	}
	return app
}

// RunsAsRoot reports whether a daemon that this process starts with c keeps the rights of root.
func (c *Config) RunsAsRoot() bool { return os.Geteuid() == 0 && c.Supervisord.UID <= 0 }

func (a *appLoader) readAppTemplates() {
	for _, section := range a.sectionsWithPrefix("template:") {
		s := a.section(section)
		if source := s.bundledSource(); source != "" {
			s.setLiteral("source", filepath.Join(a.source.Dir, source))
		}
	}
	for _, t := range a.readTemplates() {
		t.Name = a.source.Name + ":" + t.Name
		t.App = a.scope.App
		t.Target = a.scope.resolveShared(t.Target)
		a.result.Templates = append(a.result.Templates, t)
	}
}

func (a *appLoader) readAppNotifications(app App) {
	groups := []string{app.Name}
	for _, section := range a.sectionsWithPrefix(EventListener.String() + ":") {
		groups = append(groups, listenerGroupName(app.Name, sectionName(section)))
	}
	for _, n := range a.readNotifySections() {
		n.Name = a.source.Name + ":" + n.Name
		n.Environment = app.Environment
		n.EnvFiles = app.EnvFiles
		n.Shell = app.Shell
		n.Groups = groups
		n.App = a.scope.App
		a.result.Notify = append(a.result.Notify, n)
	}
}

// setLiteral gives an option a value in which nothing is a placeholder.
func (s *section) setLiteral(key, text string) {
	s.doc.Set(s.name, key, ini.Value{Text: strings.ReplaceAll(text, "%", "%%"), Pos: s.optionPos(key)})
}

// readAppGroups reads the programs into one group. Each event listener gets a group of its own, because the processes
// of a group share one subscription.
func (a *appLoader) readAppGroups(app App, env []process.EnvVar) {
	a.scope.User = app.User
	a.scope.UserOption = a.rawOption("user")
	defaultProblems := a.checkProgramDefaults()
	priority, _ := strconv.Atoi(defaultPriority) // The constant is a number.
	g := Group{Name: app.Name, App: app.Name, Priority: priority, Pos: a.doc.Header(a.appSection())}
	for _, section := range a.sectionsWithPrefix(Programs.String() + ":") {
		if !HasReplicas(a.doc, section) {
			a.section(section).setLiteral(replicasKey, "1")
		}
		a.checkName(section)
		a.addProgram(&g, section, env)
		if len(g.Specs) > maxProcs {
			a.section(section).fail(fmt.Sprintf("an app can have at most %d replicas in all: lower the counts", maxProcs))
			return
		}
	}
	a.checkReplicaNames(&g)
	if g.Replicated != nil {
		a.result.Groups = append(a.result.Groups, g)
	}
	for _, section := range a.sectionsWithPrefix(EventListener.String() + ":") {
		a.result.Groups = append(a.result.Groups, a.readListenerGroup(section, env))
	}
	a.warnAboutDefaults(defaultProblems, nil)
}

// checkApps runs the checks that compare apps with each other and with the node's own configuration. Only apps get
// the errors. If two apps conflict, both do, because either may be the new one.
func (l *loader) checkApps(c *Config, apps []*appLoader) {
	l.checkAppNames(c, apps)
	checkAppPaths(c, apps)
	all := Config{Supvisors: c.Supvisors, Groups: slices.Clone(c.Groups)}
	valid := slices.DeleteFunc(slices.Clone(apps), func(a *appLoader) bool { return a.problems != nil })
	for _, a := range valid {
		all.Groups = append(all.Groups, a.result.Groups...)
		maps.Copy(l.dependents, a.dependents)
		maps.Copy(l.socketUsers, a.socketUsers)
		maps.Copy(l.templates, a.templates)
	}
	invalid := groupProblems{}
	maps.Copy(invalid, l.findExclusiveWithoutVoters(&all))
	l.checkDependencies(all.Groups, invalid)
	l.checkSockets(all.Groups, invalid)
	l.checkReplicaPorts(all.Groups, invalid)
	for _, a := range valid {
		for _, g := range a.result.Groups {
			a.problems = append(a.problems, invalid[g.Name]...)
		}
	}
}

// checkAppNames rejects the apps whose names the node uses for a group, a program or a release.
func (l *loader) checkAppNames(c *Config, apps []*appLoader) {
	users := map[string]string{}
	for _, section := range l.doc.Sections() {
		if kind := SectionKind(section); kind == "group" || kind == "release" || ProgramOf(section) != "" {
			users[strings.TrimSpace(sectionName(section))] = section
		}
	}
	for _, a := range apps {
		if a.result.Apps == nil {
			continue
		}
		for _, name := range append(a.result.AppGroups(a.source.Name), a.source.Name) {
			section, isTaken := users[name]
			if !isTaken {
				continue
			}
			a.section(a.appSection()).fail(fmt.Sprintf("the name %s is in use for [%s] at %s: rename one of the two",
				name, section, l.doc.Header(section)))
			if l.isPartial { // An update must not replace the running app with the other group.
				c.Groups = slices.DeleteFunc(c.Groups, func(g Group) bool { return g.Name == name })
			}
		}
	}
}

// checkAppPaths rejects the apps that would write to the folder of another app or release, or to the target of
// another template.
func checkAppPaths(c *Config, apps []*appLoader) {
	releases, templates := slices.Clone(c.Releases), slices.Clone(c.Templates)
	for _, a := range apps {
		templates = append(templates, a.result.Templates...)
		for _, app := range a.result.Apps {
			releases = append(releases, app.Release)
		}
	}
	for _, a := range apps {
		for _, app := range a.result.Apps {
			for _, other := range releases {
				if other.Name != app.Name && pathsOverlap(app.Path, filepath.Clean(other.Path)) {
					a.fail(a.section(a.appSection()).problemAt("path", fmt.Sprintf(
						"%s overlaps %s, the path of %s: give each its own folder", app.Path, other.Path, other.Name)))
				}
			}
		}
		for _, t := range a.result.Templates {
			for _, other := range templates {
				if other.App.Name != t.App.Name && filepath.Clean(other.Target) == filepath.Clean(t.Target) {
					a.fail(a.section(t.Section()).problemAt("target",
						fmt.Sprintf("the template at %s writes the same target: name another file", other.Pos)))
				}
			}
		}
	}
}
