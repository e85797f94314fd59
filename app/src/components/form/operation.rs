//! Operations on an object, such as resolving an incident: a bar of buttons, some of which open a
//! small form.

use super::{
    FormField, FormState, PLAN_HASH, PostForm, focus, initial_values,
    result::{result_id, result_view},
    unsent_drafts,
};
use crate::{
    Submission,
    base::access::{has_role, read_only_reason},
    components::text::link::{href, object_href, object_path},
    tr, view,
};
use leptos::{ev, prelude::*};
use opsdeck_api::{Query, Role};
use web_sys::{Element, HtmlDetailsElement};

/// Identifies an object by the path of its list, such as `/incidents`, or the list itself if the
/// name is empty.
#[derive(Clone, Debug)]
pub(crate) struct ObjectRef {
    pub(super) list: &'static str,
    namespace: String,
    pub(super) name: String,
    /// Empty, or a fragment such as `#model`. See [`ObjectRef::in_section`].
    pub(super) section: String,
}

/// An operation that the user can start.
pub(crate) struct Operation {
    /// Last segment of the API path.
    verb: &'static str,
    label: String,
    /// CSS class of the button: `go` for the primary operation, `no` for a rejection.
    class: &'static str,
    /// The role that the API requires.
    role: Role,
    form: Option<Form>,
    /// Hidden fields of an operation without a form.
    values: Vec<FormField>,
}

/// The form of an operation. The button of the operation opens it.
pub(crate) struct Form {
    /// Describes the effect of the operation.
    pub(crate) consequence: AnyView,
    pub(crate) fields: Vec<FormField>,
    pub(crate) button: String,
}

// === impl ObjectRef ===

impl ObjectRef {
    pub(crate) fn new(list: &'static str, namespace: &str, name: &str) -> Self {
        Self {
            list,
            namespace: namespace.to_owned(),
            name: name.to_owned(),
            section: String::new(),
        }
    }

    /// Gives a second group of operations on one object its own results. The section becomes the
    /// fragment of their paths, which is not sent to the API.
    pub(crate) fn in_section(self, section: &str) -> Self {
        let section = format!("#{section}");
        Self { section, ..self }
    }

    /// Returns the API path of an operation.
    pub(super) fn path(&self, verb: &str) -> String {
        if self.name.is_empty() {
            return format!("{}/{verb}", self.list);
        }
        object_path(self.list, &self.namespace, &self.name, &format!("/{verb}")) + &self.section
    }

    pub(super) fn page(&self) -> String {
        if self.name.is_empty() {
            return href(self.list);
        }
        object_href(self.list, &self.namespace, &self.name)
    }

    /// Returns the verb of an API path, if the path is an operation on this object.
    pub(super) fn verb_of<'a>(&self, path: &'a str) -> Option<&'a str> {
        let verb = path.split('?').next()?.rsplit('/').next()?;
        (path == self.path(verb)).then_some(verb)
    }
}

// === impl Operation ===

impl Operation {
    /// Creates an operation without a form. Callers use `Option::filter` to remove operations that
    /// do not apply.
    pub(crate) fn one_click(verb: &'static str, label: &str) -> Option<Self> {
        Self::with_values(verb, label, "", Vec::new())
    }

    /// Creates an operation that sends hidden fields with one click.
    pub(crate) fn with_values(
        verb: &'static str,
        label: &str,
        class: &'static str,
        values: Vec<FormField>,
    ) -> Option<Self> {
        Some(Self {
            verb,
            label: tr(label).to_owned(),
            class,
            role: Role::Operator,
            form: None,
            values,
        })
    }

    pub(crate) fn with_form(verb: &'static str, label: &str, class: &'static str, form: Form) -> Option<Self> {
        Some(Self {
            verb,
            label: tr(label).to_owned(),
            class,
            role: Role::Operator,
            form: Some(form),
            values: Vec::new(),
        })
    }

    /// Sets the role that the user needs in the namespace of the object.
    pub(crate) fn for_role(self, role: Role) -> Self {
        Self { role, ..self }
    }

    pub(crate) fn comment(label: &str, form: Form) -> Option<Self> {
        Some(Self::with_form("comment", label, "", form)?.for_role(Role::Commenter))
    }
}

/// Renders the operations on an object and their results. Users with read-only access see
/// `permission` instead, which describes what operators may do.
///
/// Pass `None` for an operation that does not apply, so that the other operations keep their
/// elements.
pub(crate) fn operation_forms(
    object: ObjectRef,
    permission: &'static str,
    operations: Vec<Option<Operation>>,
) -> AnyView {
    operation_bar(object, permission, operations, &|_| false, [None, None])
}

/// Like [`operation_forms`], with links. "More" shows the folded verbs and the second link.
pub(crate) fn operation_bar(
    object: ObjectRef,
    permission: &'static str,
    operations: Vec<Option<Operation>>,
    is_folded: &dyn Fn(&str) -> bool,
    [link, folded_link]: [Option<AnyView>; 2],
) -> AnyView {
    let state = FormState::current();
    let may_write = has_role(Role::Operator, &object.namespace);
    let denied = (!may_write && !permission.is_empty())
        .then(|| view! { <p class="dim">{read_only_reason(&object.namespace, permission)}</p> });
    let operations: Vec<_> = operations
        .into_iter()
        .map(|operation| operation.filter(|it| has_role(it.role, &object.namespace)))
        .collect();
    let offered: Vec<_> = operations.iter().flatten().map(|operation| operation.verb).collect();
    let has_more = (operations.iter().flatten()).any(|operation| is_folded(operation.verb));
    let views = operations.into_iter().map(|operation| match operation {
        Some(it) if is_folded(it.verb) => (None, Some(operation_view(state, &object, it))),
        other => (other.map(|it| operation_view(state, &object, it)), None),
    });
    let (forms, others): (Vec<_>, Vec<_>) = views.unzip();
    // The forms follow the `details`, so that an open one stays visible while it is closed.
    let more = has_more.then(|| {
        view! {
            <div class="more-menu">
                <details class="more-acts"><summary class="btn">{tr("More")}</summary></details>
                <div class="other-acts">{others} {folded_link}</div>
            </div>
        }
    });
    let result = {
        let object = object.clone();
        state.render_once(object.page(), Box::new(move || result_view(state, object.clone())))
    };
    view! { <div class="acts">{denied} {forms} {link} {more} {result} {unsent_drafts(&object, &offered)}</div> }
}

fn operation_view(state: FormState, object: &ObjectRef, operation: Operation) -> AnyView {
    let Operation {
        verb,
        label,
        class,
        form,
        values,
        ..
    } = operation;
    let path = object.path(verb);
    let id = format!("{verb}-{}{}", object.name, object.section.replace('#', "-"));
    let Some(form) = form else {
        let class = if class == "go" { "btn go" } else { "btn" };
        let form = Form {
            consequence: ().into_any(),
            fields: values,
            button: label,
        };
        return form_view(state, object, path, id, form, class);
    };
    let key = form_key(&path, &form.fields);
    let is_open = {
        let key = key.clone();
        move || state.open.with(|open| open.as_ref() == Some(&key))
    };
    let on_toggle = move |event: ev::Event| {
        let is_open = event_target::<HtmlDetailsElement>(&event).open();
        state.open.update(|open| {
            if is_open {
                *open = Some(key.clone());
            } else if open.as_ref() == Some(&key) {
                *open = None;
            }
        });
    };
    let on_keydown = move |event: ev::KeyboardEvent| {
        if event.key() == "Escape"
            && let Ok(Some(details)) = event_target::<Element>(&event).closest("details")
        {
            // `state.open` may not be set yet, because browsers send the toggle event later.
            let _ = details.remove_attribute("open");
            focus(details.query_selector("summary").ok().flatten());
        }
    };
    let button_class = if class == "no" { "btn no" } else { "btn go" };
    let form = form_view(state, object, path, id.clone(), form, button_class);
    view! {
        <details class="act" name="act" id=id open=is_open on:toggle=on_toggle on:keydown=on_keydown>
            <summary class=format!("btn {class}") data-draft=tr(" (draft)")>{label}</summary>
            <div class="form">{form}</div>
        </details>
    }
}

/// `id` is unique on the page.
fn form_view(
    state: FormState,
    object: &ObjectRef,
    path: String,
    id: String,
    form: Form,
    class: &'static str,
) -> AnyView {
    let fields = form.fields;
    let key = fields.iter().fold(path.clone(), |key, field| key + " " + &field.value);
    let values = initial_values(&path, Query::default());
    let inputs = move || {
        let views = (fields.iter()).map(|field| field.clone().id(&format!("{id}-{}", field.name)).view(&values));
        views.collect_view().into_any()
    };
    let post = PostForm::new(&path).returning_to(&result_id(object));
    post.view(view! {
        {form.consequence}
        {state.render_once(key, Box::new(inputs))}
        <button class=class type="submit" aria-disabled=move || state.is_sending(&path).then_some("true")>
            {form.button}
        </button>
    })
}

/// Identifies a form together with the plan that the user has read.
fn form_key(path: &str, fields: &[FormField]) -> String {
    let plan = fields.iter().find(|field| field.name == PLAN_HASH);
    format!("{path} {}", plan.map_or("", |field| &field.value))
}

/// Returns the [`form_key`] of a sent form.
pub(super) fn key_of(submission: &Submission) -> String {
    let plan = submission.values.get(PLAN_HASH);
    format!("{} {}", submission.path, plan.map_or("", String::as_str))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn path_of_other_object_has_no_verb() {
        let object = ObjectRef::new("/incidents", "shop", "web");
        assert_eq!(object.path("resolve"), "/incidents/web/resolve?namespace=shop");
        assert_eq!(object.verb_of("/incidents/web/resolve?namespace=shop"), Some("resolve"));
        for other in [
            "/incidents/web/resolve?namespace=bank",
            "/incidents/web2/resolve?namespace=shop",
            "/approvals/web/resolve?namespace=shop",
            "/incidents/web/resolve?namespace=shop#model",
            "/incidents",
            "",
        ] {
            assert_eq!(object.verb_of(other), None, "{other}");
        }
    }
}
