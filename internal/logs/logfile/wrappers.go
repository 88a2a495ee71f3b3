package logfile

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// joinCRI reassembles the lines that a Kubernetes runtime splits into "TIME stdout P piece" lines
// and a final "TIME stdout F piece". It returns "" until a line is complete.
func (s *scanner) joinCRI(line string) (string, error) {
	if line[0] < '0' || line[0] > '9' {
		return line, nil
	}
	_, rest, _ := strings.Cut(line, " ")
	stream, rest, _ := strings.Cut(rest, " ")
	tag, piece, _ := strings.Cut(rest, " ")
	switch {
	case stream != "stdout" && stream != "stderr":
	case tag == "P":
		return "", s.addPartial(stream, strings.TrimSuffix(piece, "\n"))
	case len(s.partial[stream]) > 0:
		return line[:len(line)-len(piece)] + s.takePartial(stream) + piece, nil
	}
	return line, nil
}

// dockerChunk is the size at which Docker's json-file driver splits a line.
const dockerChunk = 16 << 10

// joinDocker reassembles the lines that Docker splits, and reports whether r is complete.
func (s *scanner) joinDocker(r *Record) (bool, error) {
	if s.wrapper != nil || len(r.Fields) < 2 || r.Fields[0].Key != "log" || r.Fields[1].Key != "stream" {
		return true, nil
	}
	piece, stream := r.Fields[0].Value, r.Fields[1].Value
	if len(piece) >= dockerChunk && !strings.HasSuffix(piece, "\n") {
		return false, s.addPartial(stream, piece)
	}
	r.Fields[0].Value = s.takePartial(stream) + piece
	return true, nil
}

func (s *scanner) addPartial(stream, piece string) error {
	if len(s.partial[stream])+len(piece) > MaxRecord {
		return errTooLong
	}
	s.partial[stream] = append(s.partial[stream], piece...)
	return nil
}

func (s *scanner) takePartial(stream string) string {
	text := string(s.partial[stream])
	delete(s.partial, stream)
	return text
}

// flushPartial visits the split lines whose last piece never came.
func (s *scanner) flushPartial() error {
	s.unterminated = true
	for _, stream := range slices.Sorted(maps.Keys(s.partial)) {
		if err := s.parseLine(s.takePartial(stream)); err != nil {
			return err
		}
	}
	return nil
}

var (
	kubectlPrefix = regexp.MustCompile(`^\[pod/([^/\]]+)`)
	composePrefix = regexp.MustCompile(`^([a-z][\w.@-]*) +\| `)
	syslogPrefix  = regexp.MustCompile(`^(?:\w{3} +\d+ )?\d\S+ (\S+ [^\s\[]+\[\d+\]): `)
	herokuPrefix  = regexp.MustCompile(`^\d\S+ app\[([\w-]+\.\d+)\]: `)
	// rfc5424Prefix is the host, the application and its PID.
	rfc5424Prefix = regexp.MustCompile(`^<\d+>1 \S+ (\S+ \S+ \S+) `)
	// logcliPrefix is the pod among the labels that Loki's client prints.
	logcliPrefix = regexp.MustCompile(`^\d\S+ \{(?:[^}]*, )?pod="([^"]+)"`)
	// awsTailPrefix is the stream that "aws logs tail" prints for ECS or Lambda.
	awsTailPrefix = regexp.MustCompile(`^\d\S+\.\d{6}\+00:00 ([\w.-]+/[\w./-]+/[\w\[\]$]+) `)
	// sternPrefix is a pod of a StatefulSet or Deployment, and its container.
	sternPrefix = regexp.MustCompile(`^([a-z][a-z\d-]*-(?:\d+|[b-df-hj-np-tv-z\d]{5})) [a-z][a-z\d-]* `)
	grepPrefix  = regexp.MustCompile(`^([\w./-]+)\.(?:log|jsonl|out|txt)(?:\.\d+)?(?:\.gz)?:`)

	originKeys = []string{
		"pod", "pod_name", "kubernetes.pod_name", "kubernetes.pod.name", "k8s.pod.name", "resource.labels.pod_name",
		"labels.pod", "logStreamName", "@logStream", "container_id", "CONTAINER_NAME", "_source.pod", "_source.kubernetes.pod_name",
		"logStream", "fields.pod", "stream.pod", "resource.k8s.pod.name", "resource.service.instance.id",
		"resource.attributes.k8s.pod.name", "resource.attributes.service.instance.id",
	}
)

// Origin returns the pod, container or process that a wrapper or prefix names, or "".
func (r *Record) Origin() string {
	if r == nil {
		return ""
	}
	for _, key := range originKeys {
		if value := r.Get(key); value != "" {
			return value
		}
	}
	if pid := r.Get("_PID"); pid != "" {
		return r.Get("_HOSTNAME") + "/" + pid
	}
	if strings.HasPrefix(r.Text, "{") {
		return r.Wrapper.Origin()
	}
	if strings.ContainsAny(r.Text, "[|") {
		for _, prefix := range []*regexp.Regexp{kubectlPrefix, composePrefix, syslogPrefix, herokuPrefix} {
			if match := prefix.FindStringSubmatch(r.Text); match != nil && !IsLevel(match[1]) {
				return cmp.Or(r.Wrapper.Origin(), match[1])
			}
		}
	}
	if r.Wrapper == nil {
		for _, prefix := range []*regexp.Regexp{sternPrefix, grepPrefix, rfc5424Prefix, logcliPrefix, awsTailPrefix} {
			if match := prefix.FindStringSubmatch(r.Text); match != nil {
				return match[1]
			}
		}
	}
	return r.Wrapper.Origin()
}
