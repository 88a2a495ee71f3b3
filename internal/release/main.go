// Release packs a built simrun as an npm package and as a Python wheel, and prints their names.
// scripts/release runs it.
//
//	release VERSION OS/ARCH BINARY FOLDER
package main

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"
)

const description = "Finds the bugs in your distributed lock code"

// platforms holds what npm and pip call each target. A wheel's tag covers simrun and the bootstraps.
// The native runtime needs a later glibc, and says so when it is used.
var platforms = map[string]struct{ os, cpu, wheel string }{
	"linux/amd64":   {"linux", "x64", "manylinux_2_17_x86_64"},
	"linux/arm64":   {"linux", "arm64", "manylinux_2_17_aarch64"},
	"darwin/amd64":  {"darwin", "x64", "macosx_12_0_x86_64"},
	"darwin/arm64":  {"darwin", "arm64", "macosx_12_0_arm64"},
	"windows/amd64": {"win32", "x64", "win_amd64"},
	"windows/arm64": {"win32", "arm64", "win_arm64"},
}

type file struct {
	name    string
	mode    fs.FileMode
	content []byte
}

func main() {
	log.SetFlags(0)
	if len(os.Args) != 5 {
		log.Fatal("want VERSION OS/ARCH BINARY FOLDER")
	}
	if err := pack(os.Args[1], os.Args[2], os.Args[3], os.Args[4]); err != nil {
		log.Fatal(err)
	}
}

func pack(version, target, binaryPath, folder string) error {
	platform, known := platforms[target]
	if !known {
		return nil // It has only the archive.
	}
	binary, binaryErr := os.ReadFile(binaryPath)
	license, licenseErr := os.ReadFile("LICENSE")
	command := filepath.Base(binaryPath)
	forNpm, forPip := versions(version)
	manifest, err := json.MarshalIndent(map[string]any{
		"name": "locksim", "version": forNpm, "description": description, "license": "MIT",
		"bin": map[string]string{"simrun": "bin/" + command}, "os": []string{platform.os}, "cpu": []string{platform.cpu},
	}, "", "  ")
	if err := errors.Join(binaryErr, licenseErr, err); err != nil {
		return err
	}
	tarball, tarErr := tarOf(file{"package/package.json", 0o644, manifest}, file{"package/LICENSE", 0o644, license},
		file{"package/bin/" + command, 0o755, binary})

	name, tag := "locksim-"+forPip, "py3-none-"+platform.wheel
	wheel, wheelErr := wheelOf(name+".dist-info/RECORD", file{name + ".data/scripts/" + command, 0o755, binary},
		file{name + ".dist-info/LICENSE", 0o644, license},
		file{name + ".dist-info/METADATA", 0o644, fmt.Appendf(nil, "Metadata-Version: 2.1\nName: locksim\nVersion: %s\nSummary: %s\nLicense: MIT\n",
			forPip, description)},
		file{name + ".dist-info/WHEEL", 0o644, fmt.Appendf(nil, "Wheel-Version: 1.0\nGenerator: locksim\nRoot-Is-Purelib: false\nTag: %s\n", tag)})
	if err := errors.Join(tarErr, wheelErr); err != nil {
		return err
	}
	for _, f := range []file{{"locksim-" + forNpm + "-" + platform.os + "-" + platform.cpu + ".tgz", 0o644, tarball}, {name + "-" + tag + ".whl", 0o644, wheel}} {
		if err := os.WriteFile(filepath.Join(folder, f.name), f.content, f.mode); err != nil {
			return err
		}
		fmt.Println(f.name)
	}
	return nil
}

var (
	tagged       = regexp.MustCompile(`^v?(\d+\.\d+\.\d+)$`)
	alphanumeric = regexp.MustCompile(`[a-z0-9]+`)
)

// versions returns a version that npm accepts, and one that pip does. Anything but a tag is a build of 0.0.0.
func versions(version string) (forNpm, forPip string) {
	if match := tagged.FindStringSubmatch(version); match != nil {
		return match[1], match[1]
	}
	build := "g" + strings.Join(alphanumeric.FindAllString(strings.ToLower(version), -1), "")
	return "0.0.0-" + build, "0.0.0+" + build
}

func tarOf(files ...file) ([]byte, error) {
	var packed bytes.Buffer
	compressor := gzip.NewWriter(&packed)
	archive := tar.NewWriter(compressor)
	for _, f := range files {
		if err := archive.WriteHeader(&tar.Header{Name: f.name, Mode: int64(f.mode), Size: int64(len(f.content))}); err != nil {
			return nil, err
		}
		if _, err := archive.Write(f.content); err != nil {
			return nil, err
		}
	}
	err := errors.Join(archive.Close(), compressor.Close())
	return packed.Bytes(), err
}

// wheelOf adds the record of the files under its name.
func wheelOf(recordName string, files ...file) ([]byte, error) {
	var record []byte
	for _, f := range files {
		sum := sha256.Sum256(f.content)
		record = fmt.Appendf(record, "%s,sha256=%s,%d\n", f.name, base64.RawURLEncoding.EncodeToString(sum[:]), len(f.content))
	}
	var packed bytes.Buffer
	archive := zip.NewWriter(&packed)
	for _, f := range append(files, file{recordName, 0o644, append(record, recordName+",,\n"...)}) {
		header := &zip.FileHeader{Name: f.name, Method: zip.Deflate, Modified: time.Date(1980, 1, 1, 0, 0, 0, 0, time.UTC)}
		header.SetMode(f.mode)
		w, err := archive.CreateHeader(header)
		if err == nil {
			_, err = w.Write(f.content)
		}
		if err != nil {
			return nil, err
		}
	}
	err := archive.Close()
	return packed.Bytes(), err
}
