//! The command lines in a transcript. They tell what the output below them is about.

use super::kinds::Kind;

/// Programs that list objects. Without a prompt, their names can begin a line of a log.
const OTHER_TOOLS: [&str; 5] = ["argocd", "flux", "helm", "istioctl", "velero"];
/// Flags whose value can be the next word.
#[rustfmt::skip]
const FLAGS_WITH_VALUE: &[&str] = &[
    "-c", "-l", "-L", "-n", "-o", "--as", "--cluster", "--container", "--context", "--field-selector", "--for",
    "--kubeconfig", "--limit-bytes", "--namespace", "--output", "--request-timeout", "--selector", "--since",
    "--since-time", "--sort-by", "--tail", "--types",
];

/// The arguments of a command. They are empty for text without one.
#[derive(Clone, Default)]
pub(super) struct Command<'a>(Vec<&'a str>);

impl<'a> Command<'a> {
    /// Reads a line such as `ana@laptop:~$ kubectl get pods`.
    pub(super) fn parse(line: &'a str) -> Option<Self> {
        let mut words = line.split_whitespace();
        let mut previous = "";
        while let Some(word) = words.next() {
            let follows_prompt = previous.ends_with(['$', '#', '%', '>', '❯']) || line.starts_with('➜');
            let is_kubectl = matches!(word, "kubectl" | "oc" | "k") && (follows_prompt || previous.is_empty());
            if is_kubectl || (follows_prompt && OTHER_TOOLS.contains(&word)) {
                let own = words.take_while(|word| !word.starts_with(['|', '>']) && !word.starts_with("2>"));
                return Some(Self(own.collect()));
            }
            if !matches!(word, "sudo" | "k3s" | "microk8s") {
                previous = word;
            }
        }
        None
    }

    /// Returns the value of a flag with a short and a long name.
    pub(super) fn flag(&self, names: [&str; 2]) -> Option<&'a str> {
        let mut words = self.0.iter().copied().flat_map(|word| word.split('='));
        words.find(|word| names.contains(word))?;
        words.next()
    }

    fn has(&self, flags: &[&str]) -> bool {
        let mut names = self.0.iter().map(|word| word.trim_end_matches("=true"));
        names.any(|name| flags.contains(&name))
    }

    /// Returns the arguments that are no flags. The first is the verb.
    fn operands(&self) -> Vec<&'a str> {
        let (mut operands, mut words) = (Vec::new(), self.0.iter().copied());
        while let Some(word) = words.next() {
            if FLAGS_WITH_VALUE.contains(&word) {
                words.next();
            } else if !word.starts_with('-') {
                operands.push(word);
            }
        }
        operands
    }

    pub(super) fn verb(&self) -> Option<&'a str> {
        self.operands().first().copied()
    }

    pub(super) fn namespace(&self) -> Option<&'a str> {
        self.flag(["-n", "--namespace"])
    }

    pub(super) fn has_all_namespaces(&self) -> bool {
        self.has(&["-A", "--all-namespaces"])
    }

    pub(super) fn is_previous_log(&self) -> bool {
        self.has(&["-p", "--previous"])
    }

    pub(super) fn prints_objects(&self) -> bool {
        self.has(&["-ojson", "-oyaml"]) || matches!(self.flag(["-o", "--output"]), Some("json" | "yaml" | "kyaml"))
    }

    /// Returns the pod of `kubectl logs`.
    pub(super) fn logged_pod(&self) -> Option<&'a str> {
        match self.operands()[..] {
            ["logs", pod, ..] => Some(pod.trim_start_matches("pod/")),
            _ => None,
        }
    }

    /// Returns the container of `kubectl logs`.
    pub(super) fn container(&self) -> Option<&'a str> {
        self.flag(["-c", "--container"]).or(self.operands().get(2).copied())
    }

    /// Returns the kinds that the command lists. Those of custom resources are a guess.
    pub(super) fn kinds(&self) -> Vec<String> {
        let types = match self.operands()[..] {
            ["events", ..] => "events",
            ["get", types, ..] if types != "all" => types,
            // Some tools put the type first, as in `velero backup get`.
            [type_, "get"] if type_.chars().all(char::is_alphabetic) => type_,
            _ => return Vec::new(),
        };
        let names = types.split(',').filter_map(|name| name.split(['/', '.']).next());
        names.map(Kind::name_of_type).collect()
    }

    /// Returns whether the command lists only some of the objects of a namespace.
    pub(super) fn is_selection(&self) -> bool {
        let operands = self.operands();
        let selectors = [["-l", "--selector"], ["--field-selector", "--for"]];
        operands.len() > 2
            || operands.iter().any(|word| word.contains('/'))
            || selectors.into_iter().any(|names| self.flag(names).is_some())
    }
}
