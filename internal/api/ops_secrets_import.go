package api

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/supvisors/supvisors/internal/access/auth"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/config/envfile"
	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/lib/textfile"
	"github.com/supvisors/supvisors/rpc"
)

// maxImportMessages limits the errors, the warnings and the recorded names of one import.
const maxImportMessages = 20

// portVariable is common in dotenv files. An import skips it, because the daemon sets it.
const portVariable = "PORT"

// shellExpansion matches the start of $NAME, ${NAME}, $(command) or a command in backticks, unless it is escaped.
var shellExpansion = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(^|[^\\])(\$[A-Za-z_({]|` + "`)")
})

func (o *operations) importSecrets(ctx context.Context, a rpc.Args) (any, error) {
	if err := auth.RequirePrivateConnection(ctx); err != nil {
		return nil, err
	}
	app, path := a.String(0), fmt.Sprintf("%.200s", a.String(2))
	view, receiver, err := o.admitSecretChange(ctx, app)
	if err != nil {
		return nil, err
	}
	records, warnings, err := parseSecretFile(app, path, a.String(1))
	if err != nil {
		return nil, err
	}
	if _, err := o.storeSecrets(ctx, records...); err != nil {
		return nil, err
	}
	return ops.SecretImport{
		IsDeployed:  receiver != noReceiver,
		Names:       namesOfSecrets(records),
		Warnings:    append(warnings, warnOfSecretsOn07(view, receiver)...),
		IsInSet:     receiver == setReceiver,
		HasReplicas: receiver == setReceiver && len(view.ProgramsOf(app)) > 0,
	}, nil
}

// parseSecretFile returns the secrets in a dotenv file, sorted by name. Its messages name lines but never quote them,
// because even an apparent name can be a part of a value.
func parseSecretFile(app, path, text string) (records []settings.Record, warnings []string, err error) {
	refuse := func(reasons ...string) error {
		return rpc.NewFault(rpc.IncorrectParameters, strings.Join(reasons, "\n")+"\nno secret was changed")
	}
	if len(text) > envfile.MaxSize {
		return nil, nil, refuse(fmt.Sprintf("%s is larger than %d MiB: name a dotenv file", path, envfile.MaxSize>>20))
	}
	text, err = textfile.Decode(path, text)
	if err != nil {
		return nil, nil, refuse(err.Error())
	}
	variables, mistakes := envfile.ParseStrictly(text)
	latest := map[string]envfile.Variable{}
	var doubts []envfile.Warning
	for _, v := range variables {
		if doubt := describeDoubtfulVariable(v, latest[v.Name].Line); doubt != "" && len(doubts) < maxImportMessages {
			doubts = append(doubts, envfile.Warning{Line: v.Line, Text: doubt})
		}
		if v.Name != portVariable {
			latest[v.Name] = v
		}
		if len(latest) > settings.MaxAppSecretNames {
			return nil, nil, refuse(fmt.Sprintf("%s has too many variables: an app can have %d names for secrets",
				path, settings.MaxAppSecretNames))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(latest)) {
		r := settings.Record{
			Key:    settings.Key{Application: app, Kind: settings.Secret, Name: name},
			Secret: secret.String(latest[name].Value),
		}
		if err := settings.CheckSecret(r); err != nil {
			mistake := envfile.Warning{Line: latest[name].Line, Text: err.Error() + ", or remove the line"}
			mistakes = append(mistakes, mistake)
		}
		// Without copies, each stored secret would keep the whole file in memory.
		r.Name, r.Secret = strings.Clone(name), secret.String(strings.Clone(r.Secret.Reveal()))
		records = append(records, r)
	}
	switch {
	case len(mistakes) > 0:
		slices.SortStableFunc(mistakes, func(a, b envfile.Warning) int { return a.Line - b.Line })
		return nil, nil, refuse(envfile.Describe(path, mistakes, maxImportMessages)...)
	case len(records) == 0:
		reasons := envfile.Describe(path, doubts, maxImportMessages)
		return nil, nil, refuse(append(reasons, path+" has no variables: write one NAME=value on each line")...)
	}
	return records, envfile.Describe(path, doubts, maxImportMessages), nil
}

// describeDoubtfulVariable returns a warning about an assignment, or "". earlierLine is 0 for a new name.
func describeDoubtfulVariable(v envfile.Variable, earlierLine int) string {
	switch {
	case v.Name == portVariable:
		return "PORT is skipped, because the daemon sets it: use the option port"
	case earlierLine > 0:
		return fmt.Sprintf("line %d sets the same variable; the later value is used", earlierLine)
	case v.Value == "":
		return "the value is empty, so the programs get an empty variable"
	case shellExpansion().MatchString(v.Literal) && !strings.HasPrefix(v.Literal, "'"):
		return "a reference such as ${NAME} is stored as it is written, and is not expanded; so are $NAME, $(command) " +
			"and backticks"
	}
	return ""
}

func namesOfSecrets(records []settings.Record) (names []string) {
	for _, r := range records {
		names = append(names, r.Name)
	}
	return names
}

// describeImportedSecrets names the secrets of a file that ops.secret_import has accepted.
func describeImportedSecrets(text string) string {
	records, _, _ := parseSecretFile("", "", text)
	shown := records[:min(len(records), maxImportMessages)]
	description := "secrets " + strings.Join(namesOfSecrets(shown), ", ")
	if len(records) > len(shown) {
		description += fmt.Sprintf(" and %d more", len(records)-len(shown))
	}
	return description
}
