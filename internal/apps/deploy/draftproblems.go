package deploy

import (
	"errors"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/config/lint"
	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/rpc"
)

// draftProblems formats the configuration errors and warnings of a set or an app that is not installed yet.
type draftProblems struct {
	doc     *ini.Document
	here    string
	machine lint.Machine
	// format returns the line for a problem, and decides how much of a sensitive problem the line shows.
	format func(config.Problem) string
}

// describeErrors returns an error with one line for each problem.
func (d draftProblems) describeErrors(problems []config.Problem) error {
	if d.doc != nil { // Otherwise a file could not be parsed.
		problems, _ = lint.Explain(d.doc, d.here, d.machine, problems, nil)
	}
	return errors.New(strings.Join(d.formatAll(problems), "\n"))
}

func (d draftProblems) describeWarnings(problems []config.Problem) []string {
	_, problems = lint.Explain(d.doc, d.here, d.machine, nil, problems)
	return d.formatAll(problems)
}

func (d draftProblems) formatAll(problems []config.Problem) (lines []string) {
	for _, p := range problems {
		lines = append(lines, d.format(p))
	}
	return lines
}

// problemsOfApp returns the draftProblems of an app's file. The formatted lines omit text that may be a secret, because
// the history and the roll-out store these lines. Formatting a line adds its full text to disclosures, for the
// uploader.
func problemsOfApp(app lint.App, machine lint.Machine, disclosures *ops.Disclosures) draftProblems {
	expanded := findExpandedValues(app.Text, machine.Environ)
	format := func(p config.Problem) string {
		withheld := p.String()
		isKnown := func(d ops.Disclosure) bool { return d.Withheld == withheld }
		if !p.Sensitive || len(*disclosures) >= maxAppWarnings || slices.ContainsFunc(*disclosures, isKnown) {
			return withheld
		}
		if mayQuotePlaceholder(app.Document, p) {
			p.Text, p.Subject = maskExpanded(p.Text, expanded), maskExpanded(p.Subject, expanded)
		}
		*disclosures = append(*disclosures, ops.Disclosure{Withheld: withheld, Text: limitWarning(p.Reveal().String())})
		return withheld
	}
	return draftProblems{doc: app.Document, here: app.Folder, machine: machine, format: format}
}

// mayQuotePlaceholder returns false if a problem concerns an option without placeholders.
func mayQuotePlaceholder(doc *ini.Document, p config.Problem) bool {
	if doc == nil {
		return true
	}
	value, _, isGiven := config.Lookup(doc, p.Section, p.Key)
	return !isGiven || strings.Contains(value.Text, "%(")
}

// findExpandedValues returns the values of the node's environment variables that file refers to with %(ENV_X)s, the
// longest first. It searches the whole file, because one option can pass such a value to another option, through the
// app's own variables or its path.
func findExpandedValues(file []byte, environ []string) (values []string) {
	text := string(file)
	for _, variable := range environ {
		if name, value, _ := strings.Cut(variable, "="); strings.Contains(text, "%(ENV_"+name+")") {
			values = append(values, value)
		}
	}
	slices.SortFunc(values, func(a, b string) int { return len(b) - len(a) })
	return values
}

// alphanumerics matches a run of letters and digits.
var alphanumerics = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`[\pL\pN]+`) })

// maskExpanded masks values in a message. It also masks their words, because a parser may quote a part of a value,
// escape it, or change its case.
func maskExpanded(text string, values []string) string {
	const minLength = 4 // A shorter text is often a part of an unrelated word.
	var parts []string
	for _, value := range values {
		if len(value) >= minLength {
			text = strings.ReplaceAll(text, value, secret.Mask)
		}
		parts = append(parts, alphanumerics().FindAllString(strings.ToLower(value), -1)...)
	}
	return alphanumerics().ReplaceAllStringFunc(text, func(word string) string {
		lower := strings.ToLower(word)
		overlaps := func(part string) bool {
			isLong := min(len(part), len(lower)) >= minLength
			return part == lower || isLong && (strings.Contains(part, lower) || strings.Contains(lower, part))
		}
		if slices.ContainsFunc(parts, overlaps) {
			return secret.Mask
		}
		return word
	})
}

// brokenDraftError means that the file of an app has errors on this node.
type brokenDraftError struct {
	problems *config.Error
	// cfg is the configuration with the broken app.
	cfg *config.Config
	// dir is the temporary folder of the manifest, and name is the app's name. Messages show name in place of dir.
	dir, name string
}

func (e *brokenDraftError) Error() string {
	return strings.ReplaceAll(e.problems.Error(), e.dir, e.name)
}

// explain returns the errors with hints, and adds their texts for the uploader to disclosures.
func (e *brokenDraftError) explain(manifest files, disclosures *ops.Disclosures) error {
	problems := slices.Clone(e.problems.Problems)
	for i, p := range problems {
		problems[i].Text = strings.ReplaceAll(p.BriefText(), e.dir, e.name)
		problems[i].Brief = ""
	}
	app, err := parseForLint(e.name, manifest)
	if err != nil {
		return e
	}
	return problemsOfApp(app, machineForApp(e.cfg, e.name), disclosures).describeErrors(problems)
}

// uploadFault is a fault about an uploaded app, together with the texts that only the uploader may see.
type uploadFault struct {
	fault       error
	disclosures ops.Disclosures
}

func (f *uploadFault) Error() string { return f.fault.Error() }
func (f *uploadFault) Unwrap() error { return f.fault }

// faultForUploader returns the fault of a failed upload with the texts that other users must not see.
func faultForUploader(err error) *rpc.Fault {
	fault := rpc.AsFault(err)
	if upload, ok := errors.AsType[*uploadFault](err); ok {
		return &rpc.Fault{Code: fault.Code, Text: upload.disclosures.Apply(fault.Text)}
	}
	return fault
}

// rejectArchive returns the fault for an archive that cannot be read, or whose app file has a wrong structure.
func rejectArchive(file string, err error) error {
	rejection := &uploadFault{fault: failedFault("%s: %v", file, err)}
	if bad, ok := errors.AsType[*config.Error](err); ok { // No placeholder has been expanded yet.
		rejection.disclosures = ops.Disclosures{{Withheld: bad.Error(), Text: bad.Reveal().Error()}}
	}
	return rejection
}

// collectDisclosures returns the disclosures of all nodes. Nodes with the same withheld message share one line of
// output, so one of their texts stands for all.
func (t *draftOrder) collectDisclosures() (all ops.Disclosures) {
	isKnown := map[string]bool{}
	for _, node := range t.Nodes {
		for _, d := range t.preflights[node].Disclosures {
			if !isKnown[d.Withheld] {
				isKnown[d.Withheld] = true
				all = append(all, d)
			}
		}
	}
	return all
}

func isUndefinedDependency(p config.Problem) bool { return p.Kind == ini.KindUndefinedDependency }
