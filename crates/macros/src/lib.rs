//! The macros that `macro_rules!` cannot express.

use proc_macro::TokenStream;
use quote::{ToTokens as _, format_ident, quote};
use syn::{
    Attribute, Data, DeriveInput, Error, Expr, Field, Fields, Ident, ItemStruct, LitStr, Token,
    parse::{ParseStream, Parser as _},
};

/// Derives a `Debug` that prints only the fields marked `#[shown]`, for structs with credentials or
/// with fields that lack `Debug`.
#[proc_macro_derive(OpaqueDebug, attributes(shown))]
pub fn opaque_debug(input: TokenStream) -> TokenStream {
    let item = syn::parse_macro_input!(input as ItemStruct);
    let is_shown = |field: &&Field| field.attrs.iter().any(|attribute| attribute.path().is_ident("shown"));
    let shown = item.fields.iter().filter(is_shown).map(|field| &field.ident);
    let name = &item.ident;
    let (parameters, arguments, bounds) = item.generics.split_for_impl();
    TokenStream::from(quote! {
        impl #parameters ::core::fmt::Debug for #name #arguments #bounds {
            fn fmt(&self, f: &mut ::core::fmt::Formatter<'_>) -> ::core::fmt::Result {
                f.debug_struct(stringify!(#name)) #(.field(stringify!(#shown), &self.#shown))* .finish_non_exhaustive()
            }
        }
    })
}

/// Derives `phrase()` from the `#[error("…")]` attributes of thiserror, so that a message is written
/// once. A value is translated if its type is a `Phrase` or has this derive.
#[proc_macro_derive(Phrased)]
pub fn phrased(input: TokenStream) -> TokenStream {
    let item = syn::parse_macro_input!(input as DeriveInput);
    let arms: syn::Result<Vec<_>> = match &item.data {
        Data::Enum(data) => (data.variants.iter())
            .map(|variant| message_arm(Some(&variant.ident), &variant.attrs, &variant.fields))
            .collect(),
        Data::Struct(data) => message_arm(None, &item.attrs, &data.fields).map(|arm| vec![arm]),
        Data::Union(_) => Err(Error::new(item.ident.span(), "expected an enum or a struct")),
    };
    let (name, arms) = match arms {
        Ok(arms) => (&item.ident, arms),
        Err(error) => return error.into_compile_error().into(),
    };
    // `expect` would fail for each type whose generated code triggers none of these lints.
    TokenStream::from(quote! {
        #[allow(dead_code, unused_variables, clippy::all, clippy::pedantic)]
        impl #name {
            pub fn phrase(&self) -> ::opsdeck_api::Phrase {
                match self { #(#arms),* }
            }

            pub fn to_argument(&self) -> ::opsdeck_api::phrases::Argument {
                self.phrase().to_argument()
            }

            pub fn to_translated_argument(&self) -> ::opsdeck_api::phrases::Argument {
                self.to_argument()
            }
        }

        impl ::core::convert::From<#name> for ::opsdeck_api::Phrase {
            fn from(error: #name) -> Self {
                error.phrase()
            }
        }
    })
}

/// Returns the `match` arm for one message. The unnamed fields are bound as `_0`, `_1` and so on.
fn message_arm(variant: Option<&Ident>, attributes: &[Attribute], fields: &Fields) -> syn::Result<Expr> {
    let attribute = attributes.iter().find(|attribute| attribute.path().is_ident("error"));
    let attribute = attribute.ok_or_else(|| Error::new_spanned(variant, "expected #[error(…)]"))?;
    let call = attribute.parse_args_with(|input: ParseStream<'_>| {
        // Without words of its own, the message is that of the field.
        if input.parse::<Option<Ident>>()?.is_some() {
            return Ok(quote!("{_0:tr}"));
        }
        let literal: LitStr = input.parse()?;
        let mut template = literal.value().replace("{0", "{_0").replace("{1", "{_1");
        if template.starts_with('{') && template.find('}') == Some(template.len() - 1) && input.is_empty() {
            template.insert_str(template.len() - 1, ":tr");
        }
        let mut values = Vec::new();
        while input.parse::<Option<Token![,]>>()?.is_some() && !input.is_empty() {
            // thiserror writes `.name` for a field.
            input.parse::<Option<Token![.]>>()?;
            values.push(input.parse::<Expr>()?);
        }
        let template = LitStr::new(&template, literal.span());
        Ok(quote!(#template #(, #values)*))
    })?;
    let bindings = fields.members().map(|member| match member {
        syn::Member::Named(name) => quote!(#name),
        syn::Member::Unnamed(index) => {
            let name = format_ident!("_{}", index.index);
            quote!(#index: #name)
        }
    });
    let path = variant.map_or(quote!(Self), |variant| quote!(Self::#variant));
    Ok(Expr::Verbatim(
        quote!(#path { #(#bindings),* } => ::opsdeck_api::phrase!(#call)),
    ))
}

/// The part of `opsdeck_api::phrase!` that reads the template.
/// Turns `"{name} has {}", count` into `("{} has {}", vec![name.to_argument(), …])`.
#[proc_macro]
pub fn split_template(input: TokenStream) -> TokenStream {
    split
        .parse(input)
        .unwrap_or_else(|error| error.into_compile_error().into())
}

fn split(input: ParseStream<'_>) -> syn::Result<TokenStream> {
    let literal: LitStr = input.parse()?;
    let text = literal.value();
    let invalid = || Error::new(literal.span(), "expected {}, {name} or {name:format}");
    let mut parts = text.split('{');
    let mut template = parts.next().unwrap_or_default().to_owned();
    let mut arguments = Vec::new();
    for part in parts {
        let (placeholder, rest) = part.split_once('}').ok_or_else(invalid)?;
        let (name, format) = placeholder.split_once(':').unwrap_or((placeholder, ""));
        let value = if name.is_empty() {
            input.parse::<Token![,]>()?;
            input.parse::<Expr>()?.into_token_stream()
        } else {
            // With the span of the literal, the name is resolved in the scope of the caller.
            Ident::new(name, literal.span()).into_token_stream()
        };
        arguments.push(match format {
            "" => quote!((#value).to_argument()),
            "tr" => quote!((#value).to_translated_argument()),
            _ => quote!(format!(concat!("{:", #format, "}"), #value).to_argument()),
        });
        template.extend(["{}", rest]);
    }
    if arguments.is_empty() {
        // A slot tells a constant text from a quote with the same words.
        return Ok(quote!(("{}", vec![#template.to_translated_argument()])).into());
    }
    Ok(quote!((#template, vec![#(#arguments),*])).into())
}
