package scaffold

import (
	"fmt"
	"regexp"
	"strings"
	"sync"
)

// usesNginx reports whether the project has the server's files of release 0.3, which translate .htaccess for nginx.
func usesNginx(p *project) bool { return p.mentions(`htaccess\.awk`, phpServerFolder+"/serve.sh") }

// describeRulesThatNginxIgnores warns of each .htaccess with ignored rules. The last warning says how to use Apache.
func describeRulesThatNginxIgnores(p *project, names []string) (warnings []string) {
	const maxQuoted = 10
	for _, name := range names {
		rules := findRulesThatNginxIgnores(readDirectives(p, name))
		if len(rules) > maxQuoted {
			rules = append(rules[:maxQuoted], fmt.Sprintf("and %d more", len(rules)-maxQuoted))
		}
		if len(rules) > 0 {
			warnings = append(warnings, fmt.Sprintf("nginx ignores these rules of %s: %s", name, strings.Join(rules, ", ")))
		}
	}
	if warnings == nil {
		return nil
	}
	return append(warnings, phpServerFolder+"/ is from release 0.3, and also ignores the .htaccess files that the app "+
		"writes while it runs. To replace nginx with Apache, install apache2-bin on the hosts, move "+phpServerFolder+
		"/ and supvisors.conf out of the project, run supervisorctl init, and move your supvisors.conf back")
}

// obeyedDirective matches the directives that have their effect under nginx.
var obeyedDirective = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?i)^((Order|Satisfy|Require (all|method)|(Allow|Deny) from all|Rewrite(Engine|Base|Cond)|` +
		`IndexIgnore|CGIPassAuth|SetEnvIf(NoCase)? \W*Authorization|Redirect(Match)? (4\d\d|gone))\b|` +
		`Options( -\w+| All| None| \S*SymLinks\w*)+$|(FallbackResource|DirectoryIndex) \S*index\.php( index\.html?)*$|` +
		`RewriteRule (\S+ -( |$)|.*[\[,](F|forbidden|G|gone|(R|redirect)=4\d\d)[\],]))`)
})

// fileCondition matches a condition that tests whether a file exists.
var fileCondition = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?i)^RewriteCond \S+ "?!?-[fs]\b`)
})

// ruleToIndex matches a rule that only hands a request to index.php.
var ruleToIndex = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?i)^RewriteRule \S+ \S*index\.php( \[((L|END|QSA|NC|PT),?)+\])?$`)
})

// findRulesThatNginxIgnores returns, quoted, the .htaccess directives that the nginx setup of release 0.3 neither
// translates nor already satisfies.
func findRulesThatNginxIgnores(directives []string) (rules []string) {
	var sparesFiles bool // nginx sends only the paths without a file to index.php.
	for _, line := range directives {
		switch {
		case fileCondition().MatchString(line):
			sparesFiles = true
		case obeyedDirective().MatchString(line):
		case sparesFiles && ruleToIndex().MatchString(line):
			sparesFiles = false
		default:
			rules = append(rules, fmt.Sprintf("%#q", line))
		}
	}
	return rules
}
