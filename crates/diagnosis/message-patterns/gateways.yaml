# Conditions of the Gateways and routes of the Gateway API.

- id: missing-backend
  any: ["backendnotfound"]
  advice: Create the Service, or correct its name and port in backendRefs.
  pt-BR:
    advice: Crie o Service ou corrija seu nome e sua porta em backendRefs.
  matches:
    - "BackendNotFound: Service shop/web not found"

- id: missing-grant
  any: ["refnotpermitted"]
  advice: Create a ReferenceGrant in the namespace of the referenced object.
  pt-BR:
    advice: Crie um ReferenceGrant no namespace do objeto referenciado.
  matches:
    - "RefNotPermitted: Backend ref to Service shop/web not permitted by any ReferenceGrant"

- id: namespace-not-allowed
  any: ["notallowedbylisteners"]
  advice: >-
    Allow the namespace of the route in allowedRoutes of the Gateway only if its owner agrees.
    Otherwise use another Gateway.
  pt-BR:
    advice: >-
      Permita o namespace da rota em allowedRoutes do Gateway somente se o dono dele concordar. Caso
      contrário, use outro Gateway.
  matches:
    - "NotAllowedByListeners: No listeners included by this parent ref allowed this attachment"

- id: other-host-name
  any: ["nomatchinglistenerhostname"]
  advice: Give the route a host name that matches one of the Gateway's listeners.
  pt-BR:
    advice: Dê à rota um nome de host que exista em um listener do Gateway.
  matches:
    - "NoMatchingListenerHostname: There were no hostname intersections"

- id: missing-listener
  any: ["nomatchingparent"]
  advice: Correct sectionName and port in parentRefs.
  pt-BR:
    advice: Corrija sectionName e port em parentRefs.
  matches:
    - "NoMatchingParent: No listeners match this parent ref"

- id: missing-certificate
  any: ["invalidcertificateref*"]
  advice: Create the TLS Secret, or correct its name in certificateRefs.
  pt-BR:
    advice: Crie o Secret de TLS ou corrija seu nome em certificateRefs.
  matches:
    - "InvalidCertificateRef: Secret shop/tls does not exist"

- id: no-address
  any: ["addressnot"]
  advice: Check why the load balancer of the Gateway gets no address.
  pt-BR:
    advice: Verifique por que o balanceador de carga do Gateway não recebe um endereço.
  matches:
    - "AddressNotAssigned: No addresses have been assigned to the Gateway"

- id: no-controller
  any: ["waiting for controller*"]
  advice: Correct gatewayClassName, or start the controller for that GatewayClass.
  pt-BR:
    advice: Corrija gatewayClassName ou inicie o controlador da classe.
  matches:
    - "Pending: Waiting for controller"
