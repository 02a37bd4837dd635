package scaffold

import (
	"cmp"
	"encoding/json"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
)

// nodeFramework describes a framework or a site generator. Each value sets one of the fields server, site and advice.
type nodeFramework struct {
	row string
	// A project uses the framework if it has the dependency, or if its build or start script has a command that
	// begins with the regular expression in commands.
	dependency, commands string
	// variant, if set, must also be true.
	variant func(*project) bool

	server string
	// environment holds the variables of the program web. They also apply to the command of a Procfile.
	environment []string
	// usualStart is a regular expression for the start scripts that do nothing but start the framework's server.
	usualStart string
	// caches lists the folders that only the build on the user's machine needs.
	caches []string

	site site
	// build is the command that builds the site if there is no build script.
	build string

	// advice tells the user what to do if init cannot serve the project.
	advice string
}

const (
	nextStart = `next start( (-p|--port|-H|--hostname)[ =]\S+)*|node (\./)?\.next/standalone/server\.js`
	// fileServerStart matches the start scripts that only serve the files of a site.
	fileServerStart = `(npx )?(serve|http-server|sirv|docusaurus serve)( [^;&|]*)?`
)

var (
	nextConfig   = []string{"next.config.*"}
	svelteConfig = []string{"svelte.config.*", "vite.config.*"}
	astroConfig  = []string{"astro.config.*"}
)

// nodeFrameworks is sorted by precedence. Vite is late, because many frameworks build with it.
var nodeFrameworks = []nodeFramework{
	{
		row: "Next.js' export", dependency: "next", variant: hasText(`^[^/\n]*\boutput\s*:\s*["']export["']`, nextConfig...),
		usualStart: nextStart, caches: []string{"/.next/"},
		site: site{folder: "out", config: nextConfig, folderOption: "distDir", baseOption: "basePath"},
	},
	{
		// "next start" also works with output: "standalone". The standalone server is not used, because it would run in
		// a build folder that lacks the assets and the shared paths. The host name is localhost because, with
		// 127.0.0.1, Next.js treats a middleware's rewrites as requests to another host.
		row: "Next.js", dependency: "next", server: "next start --hostname localhost --port $PORT",
		environment: []string{`NODE_OPTIONS="--dns-result-order=ipv4first"`},
		usualStart:  nextStart, caches: []string{"/.next/"},
	},
	{
		row: "SvelteKit", dependency: "@sveltejs/kit", variant: importsPackage("@sveltejs/adapter-node", svelteConfig),
		server: "node build/index.js", caches: []string{"/.svelte-kit/"},
		environment: []string{
			`HOST="127.0.0.1"`, `PROTOCOL_HEADER="x-forwarded-proto"`, `ADDRESS_HEADER="x-forwarded-for"`,
			`BODY_SIZE_LIMIT="104857600"`,
		},
	},
	{
		row: "SvelteKit's adapter-static", dependency: "@sveltejs/kit",
		variant: importsPackage("@sveltejs/adapter-static", svelteConfig), caches: []string{"/.svelte-kit/"},
		site: site{
			folder: "build", config: svelteConfig, folderOption: "pages", fallbackOption: "fallback", baseOption: "base",
		},
	},
	{
		dependency: "@sveltejs/kit",
		advice: "SvelteKit's adapter-auto and the adapters of cloud platforms build nothing that a host can run. " +
			"Switch to @sveltejs/adapter-node or @sveltejs/adapter-static, remove supvisors.conf, and run init again.",
	},
	{
		row: "Nuxt's generate", dependency: "nuxt", variant: hasText(`"build"\s*:\s*"nux[ti] generate`, "package.json"),
		site: site{folder: ".output/public", fallback: "200.html"},
	},
	{row: "Nuxt", dependency: "nuxt", server: "node .output/server/index.mjs", environment: []string{`HOST="127.0.0.1"`}},
	{
		commands: `astro\b`, variant: hasText(`^[^/\n]*\badapter\s*:`, astroConfig...),
		advice: "This Astro project has an adapter, so it needs a server. " +
			"Set command in [program:web] so that it starts the server that the adapter builds.",
	},
	{
		row: "Astro", commands: `astro\b`,
		site: site{folder: "dist", config: astroConfig, folderOption: "outDir", baseOption: "base"},
	},
	{
		row: "Eleventy", dependency: "@11ty/eleventy", commands: `eleventy\b`, build: "eleventy",
		site: site{
			folder: "_site", config: []string{".eleventy.*js", "eleventy.config.*"}, folderOption: "output",
			baseOption: "pathPrefix",
		},
	},
	{row: "Angular", commands: `ng\b`, site: site{findFolder: findAngularFolder, fallback: "index.html"}},
	{
		row: "Create React App", commands: `(react-scripts|craco|react-app-rewired)\b`,
		site: site{
			folder: "build", config: []string{"package.json"}, folderOption: "BUILD_PATH", fallback: "index.html",
			baseOption: "homepage",
		},
	},
	{
		row: "Docusaurus", commands: `docusaurus\b`,
		site: site{
			folder: "build", config: []string{"docusaurus.config.*"}, folderOption: "out-dir",
			baseOption: "baseUrl",
		},
	},
	{row: "Gatsby", commands: `gatsby\b`, site: site{folder: "public"}},
	{
		row: "Parcel", commands: `parcel\b`,
		site: site{folder: "dist", config: []string{"package.json"}, folderOption: "dist-dir|distDir", fallback: "index.html"},
	},
	{
		row: "Vue CLI", commands: `vue-cli-service\b`,
		site: site{
			folder: "dist", config: []string{"vue.config.*"}, folderOption: "outputDir|dest", fallback: "index.html",
			baseOption: "publicPath",
		},
	},
	{
		row: "Vite", commands: `vite\b`, variant: hasFile("index.html"),
		site: site{
			folder: "dist", config: []string{"vite.config.*"}, folderOption: "outDir", fallback: "index.html",
			baseOption: "base",
		},
	},
}

func importsPackage(name string, files []string) func(*project) bool {
	return hasText(`^[^/\n]*["']`+name+`["']`, files...)
}

// findNodeFramework returns the project's framework, or the zero value.
func findNodeFramework(p *project, manifest nodePackage) nodeFramework {
	commands := listCommands(manifest.Scripts[manifest.findBuildScript()]+"; npm run build; npm start", manifest.Scripts)
	for _, f := range nodeFrameworks {
		isUsed := manifest.dependsOn(f.dependency) || f.commands != "" && startsAny(commands, f.commands)
		if isUsed && (f.variant == nil || f.variant(p)) {
			return f
		}
	}
	return nodeFramework{}
}

// replaces reports whether init can ignore a start script, because the script only starts the framework's usual server
// or only serves the files of the built site.
func (f nodeFramework) replaces(script string) bool {
	matches := func(expression string) bool { return regexp.MustCompile(`^(` + expression + `)$`).MatchString(script) }
	return matches(f.usualStart) || f.row != "" && f.server == "" && matches(fileServerStart)
}

// findAngularFolder returns the folder with the files for the browser, or "" if angular.json leaves it in doubt.
func findAngularFolder(p *project) string {
	var workspace struct {
		Projects map[string]struct {
			Architect struct {
				Build struct {
					Builder string `json:"builder"`
					Options struct {
						OutputPath any `json:"outputPath"`
						Server     any `json:"server"`
					} `json:"options"`
				} `json:"build"`
			} `json:"architect"`
		} `json:"projects"`
	}
	// The file may have comments, which are no reason to fail.
	if json.Unmarshal([]byte(p.read("angular.json")), &workspace) != nil || len(workspace.Projects) != 1 {
		return ""
	}
	name := slices.Collect(maps.Keys(workspace.Projects))[0]
	build := workspace.Projects[name].Architect.Build
	folder, isText := build.Options.OutputPath.(string)
	if build.Options.Server != nil || build.Options.OutputPath != nil && !isText {
		return ""
	}
	folder = cmp.Or(folder, "dist/"+name)
	if strings.HasSuffix(build.Builder, ":application") {
		return path.Join(folder, "browser")
	}
	return folder
}
