package native

import (
	"bytes"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// maxProjectEntries bounds the search for sources, in case the folder is not that of a project.
const maxProjectEntries = 200_000

// jvmFlags precede the user's own, which override them.
var jvmFlags = []string{
	"-agentpath:" + shimPath,
	// Processes are too short to repay the optimizing compiler. The quick one gets to run only if it is waited for.
	"-XX:TieredStopAtLevel=1", "-Xbatch", "-XX:CompileThresholdScaling=8",
	// Verifying takes a fifth of a boot, and changes nothing for classes that run outside the simulation.
	"-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote",
	// Every call touches so many pages below it, which a fork then has to copy for each thread. This is the minimum.
	"-XX:StackShadowPages=10",
	// Filling the first metaspace or old generation starts a full collection, which copies the whole heap of a fork. A small
	// nursery reuses its pages, where a large one would fault new ones in.
	"-XX:MetaspaceSize=1g", "-XX:InitialRAMPercentage=25", "-XX:NewSize=8m", "-XX:MaxNewSize=8m",
	// The table grows only in the background, which gets no turn during a boot. A framework would fill it many times over.
	"-XX:+UnlockExperimentalVMOptions", "-XX:SymbolTableSize=262144",
	// The default seed is the time of day, which would keep copies with different start times from sharing a boot.
	"-Djava.util.secureRandomSeed=true",
	// By default a helper starts each subprocess, and gets its orders through further descriptors.
	"-Djdk.lang.Process.launchMechanism=FORK",
	// The counters are a shared mapping of a file.
	"-XX:-UsePerfData",
}

var (
	jvmSources    = []string{".java", ".kt", ".scala", ".groovy"}
	buildFiles    = []string{"pom.xml", "build.gradle", "build.gradle.kts", "build.sbt"}
	packageClause = regexp.MustCompile(`(?m)^[ \t]*package\s+([\pL\pN_$.]+)`)
)

func javaCommand() string {
	if home := os.Getenv("JAVA_HOME"); home != "" {
		return filepath.Join(home, "bin", "java")
	}
	return "java"
}

func (c command) isJava() bool { return filepath.Base(c.words[0]) == "java" }

// projectOf returns the nearest folder above a file that has a build file, or else the file's own.
func projectOf(file string) string {
	for folder := filepath.Dir(file); folder != filepath.Dir(folder); folder = filepath.Dir(folder) {
		exists := func(name string) bool {
			_, err := os.Stat(filepath.Join(folder, name))
			return err == nil
		}
		if slices.ContainsFunc(buildFiles, exists) {
			return folder
		}
	}
	return filepath.Dir(file)
}

// indexSources lists the source files in some folders for _shim/java.c. A class is the user's own
// if its source is among them. Of several files for one class, the first is taken.
func indexSources(folders ...string) []byte {
	files := map[string]string{}
	for _, folder := range slices.Compact(folders) {
		for _, file := range sourcesIn(folder) {
			if text, err := os.ReadFile(file); err == nil { // One that cannot be read has no line to show.
				if key := sourceKey(filepath.Base(file), text); files[key] == "" {
					files[key] = file
				}
			}
		}
	}
	var index bytes.Buffer
	for _, key := range slices.Sorted(maps.Keys(files)) {
		fmt.Fprintf(&index, "%s\x00%s\x00", key, files[key])
	}
	return index.Bytes()
}

// sourceKey names a file as its classes do, such as com/acme/Job.java.
func sourceKey(name string, text []byte) string {
	if clause := packageClause.FindSubmatch(text); clause != nil {
		return path.Join(strings.ReplaceAll(string(clause[1]), ".", "/"), name)
	}
	return name
}

func sourcesIn(folder string) (files []string) {
	entries := 0
	// The walk skips what it cannot read, and so never fails.
	_ = fs.WalkDir(os.DirFS(folder), ".", func(name string, entry fs.DirEntry, err error) error {
		switch entries++; {
		case entries > maxProjectEntries:
			return fs.SkipAll
		case err != nil:
		case entry.IsDir() && name != "." && (strings.HasPrefix(entry.Name(), ".") || entry.Name() == "node_modules"):
			return fs.SkipDir
		case entry.Type().IsRegular() && slices.Contains(jvmSources, path.Ext(name)):
			files = append(files, filepath.Join(folder, name))
		}
		return nil
	})
	return files
}
