package native

import (
	"bytes"
	"debug/elf"
	"encoding/binary"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"
)

func folderWith(t *testing.T, files map[string]string) string {
	folder, tree := t.TempDir(), fstest.MapFS{}
	for name, text := range files {
		tree[name] = &fstest.MapFile{Data: []byte(text), Mode: 0o700}
	}
	require.NoError(t, os.CopyFS(folder, tree))
	return folder
}

func elfHeader(t *testing.T, machine elf.Machine) string {
	header := elf.Header64{Machine: uint16(machine), Version: uint32(elf.EV_CURRENT)}
	copy(header.Ident[:], elf.ELFMAG+"\x02\x01\x01")
	var encoded bytes.Buffer
	require.NoError(t, binary.Write(&encoded, binary.LittleEndian, header))
	return encoded.String()
}

func TestExecutableMustSuitTheShim(t *testing.T) {
	for content, want := range map[string]string{
		elfHeader(t, elf.EM_AARCH64): "is for another architecture (EM_AARCH64, ELFCLASS64): want an amd64 executable",
		elfHeader(t, elf.EM_X86_64):  "is statically linked",
		"text":                       "is not a Linux executable",
	} {
		require.ErrorContains(t, checkExecutable(filepath.Join(folderWith(t, map[string]string{"job": content}), "job")), want)
	}
}

func TestMissingCompilerIsExplained(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	t.Setenv("CC", "./absent -m64")
	_, err := shimLibrary(t.Context())
	require.ErrorContains(t, err, "found no C compiler ./absent, which a source build needs once")
}

func TestCommandNeedsNoExec(t *testing.T) {
	folder := folderWith(t, map[string]string{
		"bin/lang": "", "bin/java": "", "app.jar": "", "lang/file": "",
		"direct": "#!bin/lang -x\n", "through-env": "#!/usr/bin/env -S lang -w\n", "orphan": "#!/usr/bin/env absent\n",
	})
	t.Chdir(folder)
	t.Setenv("PATH", folder+"/bin")
	t.Setenv("JAVA_HOME", "")
	for path, want := range map[string]string{
		"lang":          "./bin/lang",
		"direct":        "./bin/lang -x ./direct",
		"./through-env": "./bin/lang -w ./through-env",
		"app.jar":       "./bin/java -jar ./app.jar",
	} {
		c, err := commandFor(t.Context(), path)
		require.NoError(t, err)
		require.Equal(t, want, strings.ReplaceAll(strings.Join(c.words, " "), folder, "."))
	}
	_, err := commandFor(t.Context(), "orphan")
	require.ErrorContains(t, err, "orphan: found no executable absent")
}

func TestSourcesAreNamedByTheirPackageClause(t *testing.T) {
	folder := folderWith(t, map[string]string{
		"pom.xml": "", "target/app.jar": "", "Main.java": "class Main {}", ".cache/Old.java": "",
		"src/main/java/com/acme/Job.java": "// A package of jobs.\npackage com.acme;", "src/flat/Lock.kt": "package com.acme.lock\n",
	})
	index := strings.NewReplacer(folder, ".", "\x00", " ").Replace(string(indexSources(projectOf(folder + "/target/app.jar"))))
	want := "Main.java ./Main.java com/acme/Job.java ./src/main/java/com/acme/Job.java com/acme/lock/Lock.kt ./src/flat/Lock.kt "
	require.Equal(t, want, index)
}

func TestUsersOwnPreloadIsKept(t *testing.T) {
	require.Contains(t, withShim([]string{"LD_PRELOAD=old.so", "LD_PRELOAD=own.so"}), "LD_PRELOAD=own.so:"+shimPath)
}
